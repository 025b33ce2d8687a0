<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tailrace</groupId>
    <artifactId>tailrace-parent</artifactId>
    <version>0.9.0-SNAPSHOT</version>
  </parent>
  <artifactId>tailrace</artifactId>
  <packaging>pom</packaging>
  <name>Tailrace archives</name>
  <description>One folder with all that a node needs but Java, as tar.gz and as zip.</description>

  <dependencies>
    <!-- For the order of the build. -->
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-broker</artifactId><version>${project.version}</version></dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- A build that only tests needs no archives. -->
      <id>archive</id>
      <activation>
        <property>
          <name>skipTests</name>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <!-- Whose the libraries are, and under which licence -->
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>license-maven-plugin</artifactId>
            <version>2.7.0</version>
            <executions>
              <execution>
                <id>licences</id>
                <phase>prepare-package</phase>
                <goals>
                  <goal>add-third-party</goal>
                </goals>
                <configuration>
                  <acceptPomPackaging>true</acceptPomPackaging>
                  <excludedScopes>test</excludedScopes>
                  <excludedGroups>io.tailrace</excludedGroups>
                  <outputDirectory>${project.build.directory}/licences</outputDirectory>
                  <thirdPartyFilename>LIBRARIES.txt</thirdPartyFilename>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <version>3.5.0</version>
            <executions>
              <execution>
                <id>manual</id>
                <phase>prepare-package</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <arguments>
                    <argument>Manual.java</argument>
                    <argument>..</argument>
                    <argument>${project.build.directory}/manual</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-assembly-plugin</artifactId>
            <version>3.7.1</version>
            <executions>
              <execution>
                <id>archives</id>
                <phase>package</phase>
                <goals>
                  <goal>single</goal>
                </goals>
                <configuration>
                  <finalName>tailrace-${project.version}</finalName>
                  <appendAssemblyId>false</appendAssemblyId>
                  <attach>false</attach>
                  <tarLongFileMode>posix</tarLongFileMode>
                  <!-- None: files are as old as they are. Of two jars of one age the launcher and the JVM would take one for the other. -->
                  <outputTimestamp>-</outputTimestamp>
                  <descriptors>
                    <descriptor>archive.xml</descriptor>
                  </descriptors>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Needs the network, so it is not in every build -->
      <id>sbom</id>
      <build>
        <plugins>
          <plugin>
            <!-- The libraries for programs that look for known vulnerabilities -->
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <version>2.9.3</version>
            <executions>
              <execution>
                <id>dependencies</id>
                <phase>prepare-package</phase>
                <goals>
                  <goal>makeBom</goal>
                </goals>
                <configuration>
                  <outputFormat>json</outputFormat>
                  <outputName>dependencies.cdx</outputName>
                  <outputDirectory>${project.build.directory}/licences</outputDirectory>
                  <includeTestScope>false</includeTestScope>
                  <includeProvidedScope>false</includeProvidedScope>
                  <skipNotDeployed>false</skipNotDeployed>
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
