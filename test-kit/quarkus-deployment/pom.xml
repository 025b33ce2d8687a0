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
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>tailrace-quarkus-deployment</artifactId>
  <name>Tailrace Dev Service for Quarkus: build steps</name>
  <description>The build steps of the Dev Service. Quarkus resolves this artifact automatically.</description>

  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-quarkus</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-node</artifactId><version>${project.version}</version></dependency>
    <!-- For RunningNode, which needs no other library -->
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-kit</artifactId><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <!-- Each application has its own Quarkus. -->
    <dependency><groupId>io.quarkus</groupId><artifactId>quarkus-core-deployment</artifactId><version>${quarkus.version}</version><scope>provided</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>io.quarkus</groupId><artifactId>quarkus-core</artifactId><version>${quarkus.version}</version><scope>provided</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>io.quarkus</groupId><artifactId>quarkus-builder</artifactId><version>${quarkus.version}</version><scope>provided</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>org.eclipse.microprofile.config</groupId><artifactId>microprofile-config-api</artifactId><version>${microprofile.config.version}</version><scope>provided</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- For other projects: mvn -P library -pl test-kit/quarkus-deployment -am install -->
      <id>library</id>
      <properties>
        <maven.deploy.skip>false</maven.deploy.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>flatten-maven-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
