<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.walrus</groupId>
    <artifactId>walrus-parent</artifactId>
    <version>0.7.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>walrus-bom</artifactId>
  <packaging>pom</packaging>
  <name>Walrus versions</name>
  <description>Import it, and the modules of Walrus need no version: node/docs/develop/setup.md.</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.walrus</groupId>
        <artifactId>walrus-wal</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.walrus</groupId>
        <artifactId>walrus-raft-metadata</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.walrus</groupId>
        <artifactId>walrus-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.walrus</groupId>
        <artifactId>walrus-node</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.walrus</groupId>
        <artifactId>walrus-node</artifactId>
        <version>${project.version}</version>
        <classifier>kafka</classifier>
      </dependency>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <flattenMode>bom</flattenMode>
          <updatePomFile>true</updatePomFile>
          <pomElements>
            <properties>remove</properties>
            <dependencyManagement>extended_interpolate</dependencyManagement>
          </pomElements>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
