<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.2.0</version>
    <relativePath/>
  </parent>
  <groupId>org.example</groupId>
  <artifactId>greeter-webflux</artifactId>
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
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-kit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webflux-test</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
