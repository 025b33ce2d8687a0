<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>org.example</groupId>
  <artifactId>greeter-vertx</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <tailrace.version>0.9.0-SNAPSHOT</tailrace.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-bom</artifactId><version>${tailrace.version}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-kit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-node</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>6.1.3</version><scope>test</scope></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-junit5</artifactId><version>5.2.4</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version></plugin>
    </plugins>
  </build>
</project>
