<?xml version="1.0" encoding="UTF-8"?>
<!-- The licences and notices of all that is in the runnable jar, by the name or the group of the library. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>licences</id>
  <formats>
    <format>dir</format>
    <format>jar</format>
  </formats>
  <includeBaseDirectory>false</includeBaseDirectory>
  <files>
    <file>
      <source>../LICENSE</source>
      <outputDirectory>META-INF</outputDirectory>
    </file>
    <file>
      <source>${project.build.directory}/THIRD-PARTY.txt</source>
      <outputDirectory>META-INF/licenses</outputDirectory>
    </file>
  </files>
  <fileSets>
    <fileSet>
      <directory>${project.build.directory}/licences-of-libraries</directory>
      <outputDirectory>META-INF/licenses</outputDirectory>
      <!-- Without the empty directories of those that bring none. -->
      <includes>
        <include>**/*LICENSE*</include>
        <include>**/*NOTICE*</include>
      </includes>
    </fileSet>
    <fileSet>
      <directory>src/main/licenses</directory>
      <outputDirectory>META-INF/licenses</outputDirectory>
    </fileSet>
    <fileSet>
      <directory>src/main/resources/io/walrus/node/adapter/console</directory>
      <outputDirectory>META-INF/licenses/uPlot</outputDirectory>
      <includes>
        <include>*LICENSE*</include>
      </includes>
    </fileSet>
  </fileSets>
</assembly>
