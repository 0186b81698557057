<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.walrus</groupId>
    <artifactId>walrus-parent</artifactId>
    <version>0.7.0</version>
  </parent>

  <artifactId>walrus-node</artifactId>
  <name>Walrus node</name>
  <description>A node: protocol, routing and storage verticles; the runnable jar.</description>

  <properties>
    <fuzz.skip>false</fuzz.skip>
    <!--
      Left out of the runnable jar: the text format is enough, and this one carries a 2 MB protobuf of its own. It is
      not excluded as a dependency, because the text format would then have to be named with a version, which would
      clash with the Prometheus libraries of an application that uses another version of Micrometer.
    -->
    <unused.artifact>prometheus-metrics-exposition-formats</unused.artifact>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.walrus</groupId>
      <artifactId>walrus-wal</artifactId>
    </dependency>
    <dependency>
      <groupId>io.walrus</groupId>
      <artifactId>walrus-raft-metadata</artifactId>
    </dependency>
    <dependency>
      <groupId>io.walrus</groupId>
      <artifactId>walrus-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
    </dependency>
    <!-- Vert.x asks for an older one, which a project that uses this module would get. -->
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
    </dependency>
    <!-- Micrometer depends on it, so it stays in the runnable jar. -->
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>compile</scope>
    </dependency>
    <!-- The log's backend on io_uring: in the runnable jar, and for an application that asks for it. -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-io_uring</artifactId>
      <classifier>linux-x86_64</classifier>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <!-- How a node of its own process reads its connections on Linux: in the runnable jar. -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-classes-epoll</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-x86_64</classifier>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-aarch_64</classifier>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>commons-io</groupId>
      <artifactId>commons-io</artifactId>
    </dependency>
    <!-- The command line's libraries: in the runnable jar, not in an application with a node inside. -->
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.jline</groupId>
      <artifactId>jline</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>me.tongfei</groupId>
      <artifactId>progressbar</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>com.github.freva</groupId>
      <artifactId>ascii-table</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.hdrhistogram</groupId>
      <artifactId>HdrHistogram</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <!-- The logging backend of the runnable jar. An application that embeds a node chooses its own. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-jdk-platform-logging</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- Reads zstd without native code, so that every node can read every stored batch. -->
    <dependency>
      <groupId>io.airlift</groupId>
      <artifactId>aircompressor</artifactId>
    </dependency>
    <!-- Verifies OIDC tokens. An embedded node needs it only with the option oidcIssuer. -->
    <dependency>
      <groupId>com.nimbusds</groupId>
      <artifactId>nimbus-jose-jwt</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- An embedded node needs these only if its cluster has an s3:// object store. -->
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>s3</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>sts</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>url-connection-client</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- Compresses sealed segments. An embedded node without it uses the JDK's Deflater. -->
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
      <optional>true</optional>
    </dependency>
    <!--
      The Kafka listener. Applications get these classes relocated, in the artifact with the classifier "kafka". The
      exclusions are the parts of a broker that the group coordinator does not need here.
    -->
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-group-coordinator</artifactId>
      <optional>true</optional>
      <exclusions>
        <exclusion>
          <groupId>org.apache.kafka</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.fasterxml.jackson.datatype</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-group-coordinator-api</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-coordinator-common</artifactId>
      <optional>true</optional>
      <exclusions>
        <exclusion>
          <groupId>org.apache.kafka</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-server-common</artifactId>
      <optional>true</optional>
      <exclusions>
        <exclusion>
          <groupId>net.sf.jopt-simple</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.yammer.metrics</groupId>
      <artifactId>metrics-core</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- Only io.walrus.node.junit needs it; whoever tests with JUnit has it. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Brings the OpenTelemetry SDK. -->
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-opentelemetry</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.projectreactor</groupId>
      <artifactId>reactor-core</artifactId>
      <scope>test</scope>
      <exclusions>
        <!-- The node already has it at run time. -->
        <exclusion>
          <groupId>org.reactivestreams</groupId>
          <artifactId>reactive-streams</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.smallrye.reactive</groupId>
      <artifactId>mutiny</artifactId>
      <scope>test</scope>
      <exclusions>
        <!-- The node already has it at run time. -->
        <exclusion>
          <groupId>org.jctools</groupId>
          <artifactId>jctools-core</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.lincheck</groupId>
      <artifactId>lincheck</artifactId>
      <scope>test</scope>
      <exclusions>
        <!-- It would replace the newer version that AssertJ uses. -->
        <exclusion>
          <groupId>net.bytebuddy</groupId>
          <artifactId>byte-buddy</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- The packages for users. All others are internal. -->
      <plugin>
        <artifactId>maven-javadoc-plugin</artifactId>
        <configuration>
          <sourceFileIncludes>
            <sourceFileInclude>io/walrus/node/*.java</sourceFileInclude>
            <sourceFileInclude>io/walrus/node/junit/*.java</sourceFileInclude>
          </sourceFileIncludes>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>shared-sources</id>
            <phase>generate-test-sources</phase>
            <goals>
              <goal>add-test-source</goal>
            </goals>
            <configuration>
              <sources>
                <source>${project.basedir}/../client-sdk/src/fuzz/java</source>
                <source>src/shared/java</source>
              </sources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <excludes>
            <!-- The build of an earlier version leaves this file in target/classes. -->
            <exclude>META-INF/services/ch.qos.logback.*</exclude>
          </excludes>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>launcher-beside-the-jar</id>
            <phase>package</phase>
            <goals>
              <goal>copy-resources</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.directory}</outputDirectory>
              <resources>
                <resource>
                  <directory>src/main/scripts</directory>
                </resource>
                <resource>
                  <directory>src/main/archive</directory>
                  <includes>
                    <include>Containerfile</include>
                  </includes>
                  <filtering>true</filtering>
                </resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!--
        What the runnable jar has inside, under which licence: a list, then the texts, from the libraries' own jars and,
        for those that bring none, from src/main/licenses.
      -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>license-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>list-of-libraries</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>add-third-party</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.directory}</outputDirectory>
              <thirdPartyFilename>THIRD-PARTY.txt</thirdPartyFilename>
              <excludedScopes>test,provided</excludedScopes>
              <excludedGroups>io\.walrus</excludedGroups>
              <excludedArtifacts>${unused.artifact}</excludedArtifacts>
              <failOnMissing>true</failOnMissing>
              <overrideUrl>${project.baseUri}src/main/assembly/licences.properties</overrideUrl>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>licences-of-libraries</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>unpack-dependencies</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.directory}/licences-of-libraries</outputDirectory>
              <includeScope>runtime</includeScope>
              <excludeGroupIds>io.walrus</excludeGroupIds>
              <excludeArtifactIds>${unused.artifact}</excludeArtifactIds>
              <includes>LICENSE,NOTICE,META-INF/*LICENSE*,META-INF/*NOTICE*</includes>
              <useSubDirectoryPerArtifact>true</useSubDirectoryPerArtifact>
              <stripVersion>true</stripVersion>
              <stripType>true</stripType>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <!--
            The listener with the classes of Kafka that it reaches, all relocated, so that an application can use any
            version of kafka-clients. The compression libraries have native code and cannot be relocated.
          -->
          <execution>
            <id>kafka-listener</id>
            <phase>package</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <shadedArtifactAttached>true</shadedArtifactAttached>
              <shadedClassifierName>kafka</shadedClassifierName>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <minimizeJar>true</minimizeJar>
              <entryPoints>
                <entryPoint>io.walrus.node.adapter.kafka.KafkaListener</entryPoint>
              </entryPoints>
              <artifactSet>
                <includes>
                  <include>org.apache.kafka:*</include>
                  <include>com.yammer.metrics:*</include>
                  <include>com.google.re2j:*</include>
                  <include>com.dynatrace.hash4j:*</include>
                </includes>
              </artifactSet>
              <filters>
                <filter>
                  <artifact>io.walrus:walrus-node</artifact>
                  <includes>
                    <include>io/walrus/node/adapter/kafka/**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/**</exclude>
                    <exclude>module-info.class</exclude>
                    <exclude>LICENSE</exclude>
                    <exclude>NOTICE</exclude>
                    <exclude>common/**</exclude>
                    <exclude>kafka/**</exclude>
                  </excludes>
                </filter>
              </filters>
              <relocations>
                <relocation>
                  <pattern>io.walrus.node.adapter.kafka</pattern>
                  <shadedPattern>io.walrus.kafka</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.apache.kafka</pattern>
                  <shadedPattern>io.walrus.shaded.kafka</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.yammer.metrics</pattern>
                  <shadedPattern>io.walrus.shaded.yammer</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.google.re2j</pattern>
                  <shadedPattern>io.walrus.shaded.re2j</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.dynatrace.hash4j</pattern>
                  <shadedPattern>io.walrus.shaded.hash4j</shadedPattern>
                </relocation>
              </relocations>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/kafka/LICENSE</resource>
                  <file>${project.basedir}/../LICENSE</file>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/kafka/NOTICE</resource>
                  <file>${project.build.directory}/licences-of-libraries/kafka-clients/NOTICE</file>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/kafka/LICENSE-re2j</resource>
                  <file>${project.basedir}/src/main/licenses/com.google.re2j/LICENSE.txt</file>
                </transformer>
              </transformers>
            </configuration>
          </execution>
          <execution>
            <id>runnable-jar</id>
            <phase>package</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <outputFile>${project.build.directory}/walrus.jar</outputFile>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <excludes>
                  <exclude>io.prometheus:${unused.artifact}</exclude>
                  <!-- These come relocated, with the Kafka listener. -->
                  <exclude>org.apache.kafka:*</exclude>
                  <exclude>com.yammer.metrics:*</exclude>
                  <exclude>com.google.re2j:*</exclude>
                  <exclude>com.dynatrace.hash4j:*</exclude>
                </excludes>
              </artifactSet>
              <extraJars>
                <extraJar>${project.build.directory}/licences.jar</extraJar>
                <extraJar>${project.build.directory}/${project.build.finalName}-kafka.jar</extraJar>
              </extraJars>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/versions/*/module-info.class</exclude>
                    <exclude>META-INF/*.SF</exclude>
                    <exclude>META-INF/*.DSA</exclude>
                    <exclude>META-INF/*.RSA</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/io.netty.versions.properties</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>META-INF/*LICENSE*</exclude>
                    <exclude>META-INF/*NOTICE*</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>io.walrus:walrus-node</artifact>
                  <excludes>
                    <exclude>io/walrus/node/adapter/kafka/**</exclude>
                  </excludes>
                </filter>
                <!-- The native code of Kafka's codecs, for Linux, macOS and Windows on x86-64 and arm64. -->
                <filter>
                  <artifact>com.github.luben:zstd-jni</artifact>
                  <includes>
                    <include>com/**</include>
                    <include>darwin/**</include>
                    <include>linux/amd64/**</include>
                    <include>linux/aarch64/**</include>
                    <include>win/amd64/**</include>
                    <include>win/aarch64/**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>at.yawk.lz4:lz4-java</artifact>
                  <includes>
                    <include>**/*.class</include>
                    <include>**/amd64/**</include>
                    <include>**/x86_64/**</include>
                    <include>**/aarch64/**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>org.xerial.snappy:snappy-java</artifact>
                  <includes>
                    <include>**/*.class</include>
                    <include>**/VERSION</include>
                    <include>**/Linux/x86_64/**</include>
                    <include>**/Mac/x86_64/**</include>
                    <include>**/Windows/x86_64/**</include>
                    <include>**/aarch64/**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>io.airlift:aircompressor</artifact>
                  <includes>
                    <include>io/airlift/compress/*</include>
                    <include>io/airlift/compress/zstd/**</include>
                  </includes>
                </filter>
                <!-- Only three codecs are needed, which are a small part of this library. -->
                <filter>
                  <artifact>org.apache.commons:commons-compress</artifact>
                  <includes>
                    <include>org/apache/commons/compress/*</include>
                    <include>org/apache/commons/compress/compressors/*</include>
                    <include>org/apache/commons/compress/compressors/gzip/**</include>
                    <include>org/apache/commons/compress/compressors/lz4/**</include>
                    <include>org/apache/commons/compress/compressors/lz77support/**</include>
                    <include>org/apache/commons/compress/compressors/snappy/**</include>
                    <include>org/apache/commons/compress/utils/**</include>
                  </includes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer" />
                <!-- Not a resource of the library, where it would configure the logging of other applications. -->
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/services/ch.qos.logback.classic.spi.Configurator</resource>
                  <file>${project.basedir}/src/main/assembly/logback-configurator.txt</file>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <mainClass>io.walrus.node.NodeMain</mainClass>
                  <manifestEntries>
                    <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                    <Add-Opens>java.base/sun.nio.ch java.base/java.nio java.base/jdk.internal.misc</Add-Opens>
                    <Multi-Release>true</Multi-Release>
                    <Implementation-Title>Walrus</Implementation-Title>
                    <Implementation-Version>${project.version}</Implementation-Version>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Copies the README and the manual, and adapts their links and commands to the layout of the archive. -->
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>manual</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property name="manual" location="${project.build.directory}/manual" />
                <delete dir="${manual}" quiet="true" />
                <copy file="../README.md" todir="${manual}" />
                <copy todir="${manual}/docs">
                  <fileset dir="docs" />
                </copy>
                <replace file="${manual}/README.md" token="](node/" value="](" encoding="UTF-8" />
                <!-- The archive needs no build, and has the jar at its top. -->
                <loadfile property="readme.start" srcFile="src/main/assembly/readme-start.txt" encoding="UTF-8">
                  <filterchain>
                    <expandproperties />
                  </filterchain>
                </loadfile>
                <replaceregexp file="${manual}/README.md" match="&lt;!-- build .* /build --&gt;\R" replace="${readme.start}"
                               flags="s" encoding="UTF-8" />
                <replace dir="${manual}" includes="README.md,docs/develop/*.md" encoding="UTF-8">
                  <replacefilter token="/node/target" value="" />
                  <replacefilter token="node/target/" value="" />
                </replace>
                <!-- The attribute "up" leads from the pages to the directory of this module. -->
                <macrodef name="relink">
                  <attribute name="pages" />
                  <attribute name="up" />
                  <sequential>
                    <replace dir="${manual}" includes="@{pages}" encoding="UTF-8">
                      <replacefilter token="](@{up}../README.md" value="](@{up}README.md" />
                      <replacefilter token="](@{up}src/main/archive/deploy" value="](@{up}deploy" />
                      <replacefilter token="](@{up}src/main/archive/walrus" value="](@{up}walrus" />
                      <replacefilter token="](@{up}src/" value="](source:node/src/" />
                      <replacefilter token="](@{up}../" value="](source:" />
                    </replace>
                  </sequential>
                </macrodef>
                <relink pages="docs/*.md" up="../" />
                <relink pages="docs/*/*.md" up="../../" />
                <!-- A link to a file that the archive lacks becomes text, which names the file once. -->
                <replaceregexp match="\[`([^`]+)`\]\(source:\1\)" replace="`\1` in the source tree" flags="g" encoding="UTF-8">
                  <fileset dir="${manual}" includes="**/*.md" />
                </replaceregexp>
                <replaceregexp match="\[([^\[\]]+)\]\(source:([^)#]+)[^)]*\)" replace="\1 (`\2` in the source tree)"
                               flags="g" encoding="UTF-8">
                  <fileset dir="${manual}" includes="**/*.md" />
                </replaceregexp>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- The archive packs the runnable jar, and so comes behind it. -->
      <plugin>
        <artifactId>maven-assembly-plugin</artifactId>
        <executions>
          <execution>
            <id>licences</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <descriptors>
                <descriptor>src/main/assembly/licences.xml</descriptor>
              </descriptors>
              <finalName>licences</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
            </configuration>
          </execution>
          <execution>
            <id>archive</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <descriptors>
                <descriptor>src/main/assembly/archive.xml</descriptor>
              </descriptors>
              <finalName>walrus-${project.version}</finalName>
              <tarLongFileMode>posix</tarLongFileMode>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The linter compiles the example with this module's class path. -->
      <id>lint</id>
      <dependencies>
        <dependency>
          <groupId>io.vertx</groupId>
          <artifactId>vertx-web</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- The software bill of materials, for .ci/release. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>bill-of-materials</id>
                <phase>package</phase>
                <goals>
                  <goal>makeBom</goal>
                </goals>
                <configuration>
                  <projectType>application</projectType>
                  <includeProvidedScope>false</includeProvidedScope>
                  <outputFormat>json</outputFormat>
                  <outputName>walrus-${project.version}.cdx</outputName>
                  <skipAttach>true</skipAttach>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
