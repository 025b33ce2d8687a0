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
  <artifactId>tailrace-metrics</artifactId>
  <name>Tailrace metrics</name>
  <description>The metrics of a node, for Prometheus and JMX.</description>

  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-cluster</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-listener</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-runtime</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-controller</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-partitions</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-coordinators</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-api</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-backup</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-tiering</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-core</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-admin</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-support</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
