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
  <artifactId>tailrace-gateway-core</artifactId>
  <name>Tailrace gateway core</name>
  <description>What all routes of the gateway share: logins, tokens, subscriptions, writes, presence and the frames.</description>

  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-cluster</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-schemas</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-runtime</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-tables</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-web</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-junit5</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-support</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-reads</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/web</directory>
        <targetPath>io/tailrace/gateway/web</targetPath>
      </resource>
    </resources>
  </build>
</project>
