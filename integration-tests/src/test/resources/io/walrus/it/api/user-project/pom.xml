<?xml version="1.0" encoding="UTF-8"?>
<!-- A project of a user: it imports the BOM and depends on walrus-node and on JUnit. The build fills in the versions. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>orders</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <tests>src/test/java</tests>
    <output>target</output>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.walrus</groupId>
        <artifactId>walrus-bom</artifactId>
        <version>@project.version@</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.walrus</groupId>
      <artifactId>walrus-node</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <version>@junit.version@</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <!-- What the build of Walrus has downloaded is not downloaded again. -->
  <repositories>
    <repository>
      <id>downloaded</id>
      <url>file://@settings.localRepository@</url>
      <releases>
        <checksumPolicy>ignore</checksumPolicy>
      </releases>
    </repository>
  </repositories>
  <pluginRepositories>
    <pluginRepository>
      <id>downloaded</id>
      <url>file://@settings.localRepository@</url>
      <releases>
        <checksumPolicy>ignore</checksumPolicy>
      </releases>
    </pluginRepository>
  </pluginRepositories>

  <build>
    <directory>${output}</directory>
    <testSourceDirectory>${tests}</testSourceDirectory>
    <plugins>
      <plugin>
        <artifactId>maven-resources-plugin</artifactId>
        <version>@maven-resources.version@</version>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>@maven-compiler.version@</version>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>@maven-surefire.version@</version>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The same project with an embedded Kafka port, and its own version of Kafka's client. -->
    <profile>
      <id>kafka</id>
      <properties>
        <tests>src/kafka-test</tests>
        <output>target-kafka</output>
      </properties>
      <dependencies>
        <dependency>
          <groupId>io.walrus</groupId>
          <artifactId>walrus-node</artifactId>
          <classifier>kafka</classifier>
        </dependency>
        <dependency>
          <groupId>org.apache.kafka</groupId>
          <artifactId>kafka-clients</artifactId>
          <version>@host-kafka.version@</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
