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
  <artifactId>tailrace-websocket-gateway</artifactId>
  <name>Tailrace gateway</name>
  <description>Serves the modules in the folders here on one port, together with the browser client.</description>

  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-core</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-pages</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-admin</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-http-api</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-console</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-web</artifactId></dependency>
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
