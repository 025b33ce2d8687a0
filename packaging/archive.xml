<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>archive</id>
  <formats>
    <format>tar.gz</format>
    <format>zip</format>
  </formats>
  <baseDirectory>tailrace-${project.version}</baseDirectory>
  <fileSets>
    <fileSet>
      <directory>../bin</directory>
      <outputDirectory>bin</outputDirectory>
      <includes>
        <include>tailrace</include>
        <include>*.sh</include>
      </includes>
      <fileMode>0755</fileMode>
    </fileSet>
    <fileSet>
      <directory>../bin</directory>
      <outputDirectory>bin</outputDirectory>
      <includes>
        <include>jvm/*</include>
        <include>windows/*</include>
      </includes>
    </fileSet>
    <fileSet>
      <directory>../verticles/target</directory>
      <outputDirectory/>
      <includes>
        <include>tailrace.jar</include>
        <include>lib/*.jar</include>
        <include>kafka-tools/*.jar</include>
        <!-- With the profile of that name: Kafka Connect and Kafka Streams. -->
        <include>ecosystem/*.jar</include>
      </includes>
    </fileSet>
    <fileSet>
      <!-- Written by Manual.java -->
      <directory>target/manual</directory>
      <outputDirectory/>
    </fileSet>
    <fileSet>
      <directory>licenses</directory>
      <outputDirectory>licenses</outputDirectory>
    </fileSet>
    <fileSet>
      <directory>target/licences</directory>
      <outputDirectory/>
    </fileSet>
  </fileSets>
</assembly>
