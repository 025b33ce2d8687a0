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
  <artifactId>tailrace-client-tests</artifactId>
  <name>Tailrace client tests</name>
  <description>Tests that need several client libraries: against the in-memory broker, against a node, and against the last release.</description>

  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-reactor</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-smallrye</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-schemas</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-kit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-node</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-api</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-kafka</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-kafka-api</artifactId><scope>test</scope></dependency>
    <dependency><groupId>jakarta.enterprise</groupId><artifactId>jakarta.enterprise.cdi-api</artifactId><scope>test</scope></dependency>
    <dependency><groupId>jakarta.inject</groupId><artifactId>jakarta.inject-api</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.smallrye.config</groupId><artifactId>smallrye-config</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-support</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>42.7.7</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version><scope>test</scope></dependency>
    <!-- For ReleasedApiTest, without Spring -->
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-spring-boot-starter</artifactId><version>${project.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-spring-boot-test</artifactId><version>${project.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>com.github.siom79.japicmp</groupId><artifactId>japicmp</artifactId><version>${japicmp.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>org.javassist</groupId><artifactId>javassist</artifactId><version>3.30.2-GA</version><scope>test</scope></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>33.5.0-jre</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
  </dependencies>
</project>
