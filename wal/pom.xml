<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.walrus</groupId>
    <artifactId>walrus-parent</artifactId>
    <version>0.1.0</version>
  </parent>

  <artifactId>walrus-wal</artifactId>
  <name>Walrus log engine</name>
  <description>An embedded, crash-safe log: append, atomic batches, cursors. Needs the JDK only.</description>

  <dependencies>
    <!-- Only for the backend IO_URING: the classes, and the native code for one kind of processor. -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-classes-io_uring</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-io_uring</artifactId>
      <classifier>linux-x86_64</classifier>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.lincheck</groupId>
      <artifactId>lincheck</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Tests are built and run on the class path: the test engines look into every package. -->
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-testCompile</id>
            <configuration>
              <useModulePath>false</useModulePath>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!--
        The simulated disk and runtime, for the cluster simulation in integration-tests. The jar is built before the
        test phase. Otherwise "mvn test" would pass on all test classes, with their JUnit extension and its settings.
      -->
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>simulation</id>
            <phase>test-compile</phase>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <skip>false</skip>
              <!-- ArchUnit recognizes test code by this directory. -->
              <outputDirectory>${project.build.testOutputDirectory}</outputDirectory>
              <includes>
                <include>io/walrus/wal/SimulatedWal*</include>
                <include>io/walrus/wal/sim/**</include>
              </includes>
              <excludes>
                <exclude>**/*Test.class</exclude>
                <exclude>**/*Test$*.class</exclude>
              </excludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <useModulePath>false</useModulePath>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- As many lives of the log as there is time for: node/docs/testing.md. -->
      <id>soak</id>
      <properties>
        <walrus.soak.minutes>60</walrus.soak.minutes>
        <walrus.compiler>-XX:+TieredCompilation</walrus.compiler>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <walrus.soak.minutes>${walrus.soak.minutes}</walrus.soak.minutes>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
