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
  <artifactId>tailrace-config</artifactId>
  <name>Tailrace configuration</name>
  <description>The configuration keys of a node, and the loader that checks them.</description>

  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-cluster</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-schemas</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-controller</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-peers</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-partitions</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-object-store</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-backup</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-tiering</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-cli</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId></dependency>
    <dependency><groupId>io.smallrye.config</groupId><artifactId>smallrye-config</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-support</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The rest of the build waits for this module, and its test classes share no state. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <junit.jupiter.execution.parallel.mode.classes.default>concurrent</junit.jupiter.execution.parallel.mode.classes.default>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
