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
  <artifactId>tailrace-bom</artifactId>
  <packaging>pom</packaging>
  <name>Tailrace BOM</name>
  <description>The versions of the Java clients and the test kit. It sets no version of another project's library.</description>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-reactor</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-smallrye</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-schemas</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-schemas</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-kit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-node</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-spring-boot-test</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-quarkus</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-quarkus-deployment</artifactId><version>${project.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <profiles>
    <profile>
      <!-- For other projects: mvn -P library -pl client/bom install -->
      <id>library</id>
      <properties>
        <maven.deploy.skip>false</maven.deploy.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>flatten-maven-plugin</artifactId>
            <configuration>
              <updatePomFile>true</updatePomFile>
              <pomElements>
                <!-- Only the list above. The parent's would override an application's Netty, Vert.x and Kafka. -->
                <dependencyManagement>interpolate</dependencyManagement>
                <dependencies>remove</dependencies>
              </pomElements>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
