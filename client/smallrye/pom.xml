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
  <artifactId>tailrace-client-smallrye</artifactId>
  <name>Tailrace connector for SmallRye Reactive Messaging</name>
  <description>Channels of SmallRye Reactive Messaging, as in Quarkus, on the reactive client.</description>

  <!-- The provided libraries come with SmallRye's Kafka connector, which the application already has. -->
  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>mutiny</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-kafka</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-kafka-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>jakarta.enterprise</groupId><artifactId>jakarta.enterprise.cdi-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>jakarta.inject</groupId><artifactId>jakarta.inject-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>jakarta.annotation</groupId><artifactId>jakarta.annotation-api</artifactId><version>2.1.1</version><scope>provided</scope></dependency>
    <dependency><groupId>io.smallrye.config</groupId><artifactId>smallrye-config</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive><manifestEntries><Automatic-Module-Name>io.tailrace.client.messaging</Automatic-Module-Name></manifestEntries></archive>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- For other projects: mvn -P library -pl client/smallrye -am install -->
      <id>library</id>
      <properties>
        <maven.deploy.skip>false</maven.deploy.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>flatten-maven-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
