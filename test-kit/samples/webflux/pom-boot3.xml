<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>3.5.16</version>
    <relativePath/>
  </parent>
  <groupId>org.example</groupId>
  <artifactId>greeter-boot3</artifactId>
  <version>1</version>

  <properties>
    <java.version>25</java.version>
    <tailrace.version>0.9.0-SNAPSHOT</tailrace.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-bom</artifactId><version>${tailrace.version}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webflux</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-reactor</artifactId></dependency>
    <!-- Spring Boot 3 selects Netty 4.1, and Vert.x 5 needs 4.2. -->
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId><version>4.5.27</version></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-kit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
