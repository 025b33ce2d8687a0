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
  <artifactId>tailrace-protocol</artifactId>
  <name>Tailrace protocol</name>
  <description>Frames, limits, header parsing and record-batch views over kafka-clients' message classes. Pure: no Vert.x, no Netty.</description>

  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <!-- Only the admin requests need it. Their users have it through Vert.x. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId><version>${jackson.version}</version><optional>true</optional></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-support</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
