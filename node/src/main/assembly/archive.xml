<?xml version="1.0" encoding="UTF-8"?>
<!-- The jar with its launcher, the files for deployment, the manual and the example. It runs from any directory. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>archive</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <baseDirectory>walrus-${project.version}</baseDirectory>
  <files>
    <file>
      <source>src/main/scripts/walrus</source>
      <fileMode>0755</fileMode>
    </file>
    <file>
      <source>${project.build.directory}/walrus.jar</source>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>../LICENSE</source>
      <fileMode>0644</fileMode>
    </file>
  </files>
  <fileSets>
    <fileSet>
      <directory>src/main/archive</directory>
      <outputDirectory />
      <excludes>
        <exclude>Containerfile</exclude>
        <exclude>deploy/**</exclude>
      </excludes>
      <filtered>true</filtered>
      <fileMode>0644</fileMode>
    </fileSet>
    <!-- Not filtered, because Compose, Kubernetes and Grafana have their own placeholders. -->
    <fileSet>
      <directory>src/main/archive/deploy</directory>
      <outputDirectory>deploy</outputDirectory>
      <fileMode>0644</fileMode>
    </fileSet>
    <fileSet>
      <directory>${project.build.directory}/licences/META-INF/licenses</directory>
      <outputDirectory>licenses</outputDirectory>
      <fileMode>0644</fileMode>
    </fileSet>
    <fileSet>
      <directory>${project.build.directory}/manual</directory>
      <outputDirectory />
      <fileMode>0644</fileMode>
    </fileSet>
    <fileSet>
      <directory>examples</directory>
      <outputDirectory>examples</outputDirectory>
      <includes>
        <include>README.md</include>
        <include>pom.xml</include>
        <include>replicas/*</include>
        <include>src/**</include>
      </includes>
      <fileMode>0644</fileMode>
    </fileSet>
  </fileSets>
</assembly>
