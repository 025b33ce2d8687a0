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
  <artifactId>tailrace-bench</artifactId>
  <name>Tailrace bench</name>
  <description>The load generators of tailrace bench, and the local brokers and disks that it measures.</description>

  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-protocol</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client</artifactId><version>${project.version}</version><classifier>${client.classifier}</classifier></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>mutiny</artifactId></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId></dependency>
  </dependencies>
</project>
