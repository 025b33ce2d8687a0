<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.tailrace</groupId>
  <artifactId>tailrace-parent</artifactId>
  <version>0.9.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Tailrace</name>
  <description>A reactive, non-blocking, Kafka-wire-compatible event-streaming broker on Eclipse Vert.x</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <!-- In the order of the arrows: a module depends only on modules above it (docs/architecture.md). -->
  <modules>
    <module>tests/support</module>
    <module>protocol</module>
    <module>log-store</module>
    <module>cluster</module>
    <module>schemas</module>
    <module>verticles/listener</module>
    <module>verticles/runtime</module>
    <module>verticles/controller</module>
    <module>verticles/peers</module>
    <module>verticles/partitions</module>
    <module>verticles/coordinators</module>
    <module>verticles/api</module>
    <module>verticles/object-store</module>
    <module>verticles/backup</module>
    <module>verticles/tiering</module>
    <module>verticles/multi-node-tests</module>
    <module>websocket-gateway/values</module>
    <module>websocket-gateway/reads</module>
    <module>websocket-gateway/tables</module>
    <module>websocket-gateway/core</module>
    <module>websocket-gateway/websocket</module>
    <module>websocket-gateway/admin</module>
    <module>websocket-gateway/durable-streams</module>
    <module>websocket-gateway/http-api</module>
    <module>websocket-gateway/console</module>
    <module>websocket-gateway</module>
    <module>client/bom</module>
    <module>client</module>
    <module>client/smallrye</module>
    <module>client/reactor</module>
    <module>client/schemas</module>
    <module>test-kit</module>
    <module>bench</module>
    <module>cli</module>
    <module>bench/drivers</module>
    <module>verticles/mirror</module>
    <module>verticles/registry</module>
    <module>verticles/views</module>
    <module>verticles/config</module>
    <module>verticles/access</module>
    <module>verticles/metrics</module>
    <module>verticles/kafka-tools</module>
    <module>verticles</module>
    <module>test-kit/node</module>
    <module>test-kit/quarkus</module>
    <module>test-kit/quarkus-deployment</module>
    <module>client/spring-boot-starter</module>
    <module>test-kit/spring-boot-test</module>
    <module>client/tests</module>
    <module>examples/java</module>
    <module>packaging</module>
    <module>tests/system</module>
    <module>bench/micro</module>
  </modules>

  <properties>
    <java.release>25</java.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- Fixed, so that two builds of one commit give the same bytes. -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <!-- Runtime. Chosen and tried together: docs/decisions/0002 -->
    <vertx.version>5.2.4</vertx.version>
    <vertx.hazelcast.version>5.2.4</vertx.hazelcast.version>
    <hazelcast.version>5.7.0</hazelcast.version>
    <netty.version>4.2.22.Final</netty.version>
    <!-- The quorum works around behaviours of this version. Check each comment that names it before an update. -->
    <ratis.version>3.3.0</ratis.version>
    <kafka.version>4.4.0</kafka.version>
    <mutiny.version>3.3.2</mutiny.version>
    <smallrye.config.version>4.3.1</smallrye.config.version>
    <micrometer.version>1.18.1</micrometer.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <!-- Without its native library, 1.1.10.13 prints a stack trace and uses a second implementation, which no test covers. -->
    <snappy.version>1.1.10.12</snappy.version>
    <aws.sdk.version>2.61.10</aws.sdk.version>
    <jose4j.version>0.9.7</jose4j.version>
    <jspecify.version>1.0.1</jspecify.version>
    <re2j.version>1.9</re2j.version>
    <rocksdb.version>11.14.0</rocksdb.version>
    <lucene.version>10.6.1</lucene.version>
    <!-- 4.4 throws at a stray quote before CsvParser can name its cause, or accept it. -->
    <fastcsv.version>4.0.0</fastcsv.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <avro.version>1.12.2</avro.version>
    <protobuf.version>4.37.1</protobuf.version>
    <wire.version>7.2.2</wire.version>
    <okio.version>3.18.2</okio.version>
    <kotlin.version>2.1.21</kotlin.version>
    <json.schema.validator.version>2.0.8</json.schema.validator.version>
    <!-- That of Vert.x -->
    <jackson.version>2.21.9</jackson.version>
    <!-- What applications have that use an adapter of the client -->
    <!-- 4.36 adds methods to KafkaTransactions, which the connector does not implement. -->
    <smallrye.messaging.version>4.33.0</smallrye.messaging.version>
    <cdi.version>4.1.0</cdi.version>
    <inject.version>2.0.1</inject.version>
    <reactor.version>3.9.1</reactor.version>
    <quarkus.version>3.33.2</quarkus.version>
    <spring.boot3.version>3.5.16</spring.boot3.version>
    <spring.boot4.version>4.2.0</spring.boot4.version>
    <jackson3.version>3.1.8</jackson3.version>
    <microprofile.config.version>3.1</microprofile.config.version>

    <!-- false in the profile "library" of the Java clients, which bin/release deploys -->
    <maven.deploy.skip>true</maven.deploy.skip>

    <!-- The client's jar that the broker uses; see the profile "library" -->
    <client.classifier/>

    <!-- bin/tailrace builds without Kafka's tools, and fetches them at their first use. -->
    <kafka.tools.skip>false</kafka.tools.skip>

    <!-- Tests and checks -->
    <kafka.tools.version>4.3.1</kafka.tools.version>
    <junit.version>6.1.3</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <archunit.version>1.5.1</archunit.version>
    <awaitility.version>4.4.1</awaitility.version>
    <japicmp.version>1.1.0</japicmp.version>
    <jmh.version>1.37</jmh.version>
    <selenium.version>4.55.0</selenium.version>
    <!-- 2.54 also reports the identity comparisons that the code makes on purpose. -->
    <errorprone.version>2.42.0</errorprone.version>
    <nullaway.version>0.12.10</nullaway.version>
    <jacoco.version>0.8.16</jacoco.version>
    <!-- Set by the profile "coverage" -->
    <coverage.agent/>
    <!-- Of the checks of main code (profile lint) all but two: tests pass null on purpose, and read back what they sent without looking at the future. -->
    <lint.tests>-Xplugin:ErrorProne -XepDisableAllWarnings -Xep:UnusedVariable:ERROR -Xep:UnusedMethod:ERROR -Xep:ReferenceEquality:ERROR -Xep:EqualsGetClass:ERROR -Xep:IntLongMath:ERROR -Xep:NarrowingCompoundAssignment:ERROR -Xep:MissingOverride:ERROR -Xep:CatchAndPrintStackTrace:ERROR -Xep:DefaultCharset:ERROR -Xep:StreamResourceLeak:ERROR -Xep:WaitNotInLoop:ERROR -Xep:ThreadPriorityCheck:ERROR -Xep:JdkObsolete:ERROR</lint.tests>
    <!-- 2.103 lays out text blocks differently, and would reformat old files. -->
    <palantir.version>2.72.0</palantir.version>
    <!-- The first compiler only: tests are over before the second has paid for itself, and it takes the core that brokers need.
         That flag shrinks the code cache to 48 MiB; the JVM would keep discarding compiled code, each time in a full collection. -->
    <test.jvm.args>-Xmx1g -XX:+UseParallelGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=512m -XX:MetaspaceSize=256m ${test.jvm.start} -Dio.netty.tryReflectionSetAccessible=true --enable-native-access=ALL-UNNAMED -Dtailrace.test.all=${test.all} ${test.failure.log} @{coverage.agent}</test.jvm.args>
    <!-- The quick tests start a JVM for each module, which spends much of its life on page faults, on verifying the classes of libraries,
         and on generating classes for reflection. A small young generation touches fewer pages. Only Linux knows huge pages. -->
    <test.jvm.start>-XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -Xlog:pagesize=off -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -Xmn64m -Djdk.reflect.useNativeAccessorOnly=true</test.jvm.start>
    <!-- The output of each test class goes to target/*-reports/CLASS-output.txt. FailureLog prints the end of the log when a test fails. -->
    <maven.test.redirectTestOutputToFile>true</maven.test.redirectTestOutputToFile>
    <test.failure.log>-Dtailrace.test.redirected=${maven.test.redirectTestOutputToFile}</test.failure.log>
    <!-- false names each test class as it runs, and prints the stack traces of failures -->
    <test.quiet>true</test.quiet>
    <!-- false lets a test run fewer seeds -->
    <test.all>false</test.all>
    <!-- The tags of the integration tests to run; all if empty -->
    <test.groups>smoke</test.groups>
    <!-- The tags of the unit and integration tests to leave out -->
    <test.groups.excluded>slow | ${test.groups.large}</test.groups.excluded>
    <test.groups.large>cluster | browser | foreign-clients | ecosystem | kafka-peer | share-groups</test.groups.large>
    <!-- Integration test classes that run at a time, in the order of LongestFirst -->
    <test.classes.at.a.time>3</test.classes.at.a.time>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- BOMs first: the first one that names an artifact wins. -->
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- What libraries of ours want in different versions; dependencyConvergence fails the build on the next such case. -->
      <dependency><groupId>io.smallrye.common</groupId><artifactId>smallrye-common-annotation</artifactId><version>2.19.0</version></dependency>
      <dependency><groupId>org.jboss.logging</groupId><artifactId>jboss-logging</artifactId><version>3.6.1.Final</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-protocol</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-log-store</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-cluster</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-schemas</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-listener</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-listener</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-controller</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-controller</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-partitions</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-runtime</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-peers</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-coordinators</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-backup</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-mirror</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-registry</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-views</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-websocket-gateway</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-smallrye</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-reactor</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-schemas</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-kit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-support</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-values</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-reads</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-reads</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-tables</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-pages</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-admin</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-console</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-streams</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-gateway-http-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-object-store</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-tiering</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-config</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-access</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-metrics</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-kafka-tools</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-bench</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId><version>${vertx.version}</version></dependency>
      <dependency><groupId>io.vertx</groupId><artifactId>vertx-web</artifactId><version>${vertx.version}</version></dependency>
      <dependency><groupId>io.vertx</groupId><artifactId>vertx-junit5</artifactId><version>${vertx.version}</version></dependency>
      <dependency><groupId>io.vertx</groupId><artifactId>vertx-hazelcast</artifactId><version>${vertx.hazelcast.version}</version></dependency>
      <dependency><groupId>com.hazelcast</groupId><artifactId>hazelcast</artifactId><version>${hazelcast.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${kafka.version}</version></dependency>
      <!-- For its generated record classes only: they need kafka-clients and nothing else. -->
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-group-coordinator</artifactId><version>${kafka.version}</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-transaction-coordinator</artifactId><version>${kafka.version}</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-share-coordinator</artifactId><version>${kafka.version}</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>io.smallrye.reactive</groupId><artifactId>mutiny</artifactId><version>${mutiny.version}</version></dependency>
      <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-api</artifactId><version>${smallrye.messaging.version}</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-kafka</artifactId><version>${smallrye.messaging.version}</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-kafka-api</artifactId><version>${smallrye.messaging.version}</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>jakarta.enterprise</groupId><artifactId>jakarta.enterprise.cdi-api</artifactId><version>${cdi.version}</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>jakarta.inject</groupId><artifactId>jakarta.inject-api</artifactId><version>${inject.version}</version></dependency>
      <dependency><groupId>io.projectreactor</groupId><artifactId>reactor-core</artifactId><version>${reactor.version}</version></dependency>
      <dependency><groupId>io.smallrye.config</groupId><artifactId>smallrye-config</artifactId><version>${smallrye.config.version}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>org.bitbucket.b_c</groupId><artifactId>jose4j</artifactId><version>${jose4j.version}</version></dependency>
      <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>${rocksdb.version}</version></dependency>
      <dependency><groupId>org.apache.lucene</groupId><artifactId>lucene-core</artifactId><version>${lucene.version}</version></dependency>
      <dependency><groupId>software.amazon.awssdk</groupId><artifactId>auth</artifactId><version>${aws.sdk.version}</version></dependency>
      <dependency><groupId>software.amazon.awssdk</groupId><artifactId>http-auth-aws</artifactId><version>${aws.sdk.version}</version></dependency>
      <!-- Without the SDK's default HTTP clients, one of which needs another Netty. -->
      <dependency>
        <groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><version>${aws.sdk.version}</version>
        <exclusions>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache-client</artifactId></exclusion>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>${snappy.version}</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId><version>${re2j.version}</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>${hdrhistogram.version}</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version></dependency>
      <dependency><groupId>de.siegmar</groupId><artifactId>fastcsv</artifactId><version>${fastcsv.version}</version></dependency>
      <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><version>${snakeyaml.version}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>${jmh.version}</version></dependency>
      <dependency><groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-chrome-driver</artifactId><version>${selenium.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <profiles>
    <profile>
      <!-- For .ci/run: Error Prone on all code, and NullAway on main code -->
      <id>lint</id>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-compiler-plugin</artifactId>
              <configuration>
                <compilerArgs combine.children="append">
                  <arg>-XDcompilePolicy=simple</arg>
                  <arg>--should-stop=ifError=FLOW</arg>
                  <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                </compilerArgs>
                <annotationProcessorPaths>
                  <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
                  <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
                </annotationProcessorPaths>
              </configuration>
              <executions>
                <execution>
                  <id>default-compile</id>
                  <configuration>
                    <compilerArgs combine.children="append">
                      <arg>-Xplugin:ErrorProne -XepDisableAllWarnings -Xep:NullAway:ERROR -XepOpt:NullAway:AnnotatedPackages=io.tailrace -Xep:FutureReturnValueIgnored:ERROR -Xep:UnusedVariable:ERROR -Xep:UnusedMethod:ERROR -Xep:ReferenceEquality:ERROR -Xep:EqualsGetClass:ERROR -Xep:IntLongMath:ERROR -Xep:NarrowingCompoundAssignment:ERROR -Xep:MissingOverride:ERROR -Xep:CatchAndPrintStackTrace:ERROR -Xep:DefaultCharset:ERROR -Xep:StreamResourceLeak:ERROR -Xep:WaitNotInLoop:ERROR -Xep:ThreadPriorityCheck:ERROR -Xep:JdkObsolete:ERROR</arg>
                    </compilerArgs>
                  </configuration>
                </execution>
                <execution>
                  <id>default-testCompile</id>
                  <configuration>
                    <compilerArgs combine.children="append">
                      <arg>${lint.tests}</arg>
                    </compilerArgs>
                  </configuration>
                </execution>
              </executions>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <profile>
      <!-- For .ci/lint, which takes their class path -->
      <id>lint-tools</id>
      <dependencies>
        <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></dependency>
        <dependency><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- For .ci/coverage: all test JVMs append to one file -->
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>${jacoco.version}</version>
            <executions>
              <execution>
                <goals>
                  <goal>prepare-agent</goal>
                </goals>
                <configuration>
                  <propertyName>coverage.agent</propertyName>
                  <destFile>${maven.multiModuleProjectDirectory}/target/coverage/jacoco.exec</destFile>
                  <includes>
                    <include>io.tailrace.*</include>
                  </includes>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- For bin/tailrace, which needs only the jars: no warnings and no tests -->
      <id>launcher</id>
      <properties>
        <kafka.tools.skip>true</kafka.tools.skip>
      </properties>
      <!-- A profile cannot remove the test libraries, but it can save the download of their dependencies. -->
      <dependencyManagement>
        <dependencies>
          <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>${junit.version}</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
          <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
          <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
          <dependency><groupId>io.vertx</groupId><artifactId>vertx-junit5</artifactId><version>${vertx.version}</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        </dependencies>
      </dependencyManagement>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-compiler-plugin</artifactId>
              <configuration>
                <annotationProcessorPaths combine.self="override"/>
                <proc>none</proc>
                <showWarnings>false</showWarnings>
              </configuration>
              <executions>
                <execution>
                  <id>default-compile</id>
                  <configuration>
                    <compilerArgs combine.self="override"/>
                  </configuration>
                </execution>
                <execution><id>default-testCompile</id><phase>none</phase></execution>
              </executions>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-resources-plugin</artifactId>
              <executions>
                <execution><id>default-testResources</id><phase>none</phase></execution>
              </executions>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-surefire-plugin</artifactId>
              <executions>
                <execution><id>default-test</id><phase>none</phase></execution>
              </executions>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-enforcer-plugin</artifactId>
              <executions>
                <execution><id>environment</id><phase>none</phase></execution>
              </executions>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <profile>
      <!-- Jars for other projects. The client's then has Kafka's messages under other names, but the broker passes it the originals. -->
      <id>library</id>
      <properties>
        <test.jvm.start/>
        <client.classifier>plain</client.classifier>
      </properties>
    </profile>
    <profile>
      <!-- Adds the unit and smoke tests that take several seconds. The profiles below override this one. -->
      <id>slow</id>
      <properties>
        <test.jvm.start/>
        <test.groups.excluded>${test.groups.large}</test.groups.excluded>
      </properties>
    </profile>
    <profile>
      <!-- Adds all other integration tests, more seeds, several nodes, chaos and browsers: docs/internals/testing.md -->
      <id>cluster</id>
      <properties>
        <test.jvm.start/>
        <test.all>true</test.all>
        <test.quiet>false</test.quiet>
        <test.groups/>
        <test.groups.excluded>foreign-clients | ecosystem | kafka-peer</test.groups.excluded>
      </properties>
    </profile>
    <profile>
      <!-- Needs Chromium and chromedriver: docs/internals/testing.md -->
      <id>browser</id>
      <properties>
        <test.jvm.start/>
        <test.groups>browser</test.groups>
        <test.groups.excluded/>
        <test.classes.at.a.time>1</test.classes.at.a.time>
      </properties>
    </profile>
    <!-- Clients that do not come from Maven Central: needs kcat, node and npm, and runs no other integration tests -->
    <profile>
      <id>foreign-clients</id>
      <properties>
        <test.jvm.start/>
        <test.groups>foreign-clients</test.groups>
        <test.groups.excluded/>
        <test.classes.at.a.time>1</test.classes.at.a.time>
      </properties>
    </profile>
    <profile>
      <!-- Kafka Connect and Kafka Streams on a broker of ours; see docs/internals/testing.md -->
      <id>ecosystem</id>
      <properties>
        <test.jvm.start/>
        <test.groups>ecosystem</test.groups>
        <test.groups.excluded/>
        <test.classes.at.a.time>1</test.classes.at.a.time>
      </properties>
    </profile>
    <profile>
      <!-- Share groups for minutes, with what they do in a second; see docs/internals/testing.md -->
      <id>share-groups</id>
      <properties>
        <test.jvm.start/>
        <test.groups>share-groups</test.groups>
        <test.groups.excluded/>
        <test.classes.at.a.time>1</test.classes.at.a.time>
      </properties>
    </profile>
    <profile>
      <!-- The same conversations with Apache Kafka and with a node of ours; see docs/internals/testing.md -->
      <id>kafka-peer</id>
      <properties>
        <test.jvm.start/>
        <test.groups>kafka-peer</test.groups>
        <test.groups.excluded/>
        <test.classes.at.a.time>1</test.classes.at.a.time>
      </properties>
    </profile>
  </profiles>

  <!-- What every module has: null annotations, and the test tools. -->
  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.1.4</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.1.4</version></plugin>
        <plugin>
          <!-- The pom that others read: without the parent, which they do not have -->
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>flatten-maven-plugin</artifactId>
          <version>1.7.3</version>
          <configuration>
            <outputDirectory>${project.build.directory}</outputDirectory>
          </configuration>
          <executions>
            <execution>
              <id>pom</id>
              <phase>process-resources</phase>
              <goals>
                <goal>flatten</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
        <!-- For IDEs: modules that applications use name both in their profile "library" -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-source-plugin</artifactId>
          <version>3.4.0</version>
          <executions>
            <execution>
              <id>sources</id>
              <goals>
                <goal>jar-no-fork</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <doclint>all,-missing</doclint>
            <quiet>true</quiet>
            <!-- The libraries are compiled on the class path. With a module name, the plugin would switch to the module path. -->
            <legacyMode>true</legacyMode>
            <excludePackageNames>*.internal.*</excludePackageNames>
            <notimestamp>true</notimestamp>
            <!-- Builds without a network -->
            <detectJavaApiLink>false</detectJavaApiLink>
            <detectOfflineLinks>false</detectOfflineLinks>
          </configuration>
          <executions>
            <execution>
              <id>javadoc</id>
              <goals>
                <goal>jar</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <release>${java.release}</release>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <!-- processing: kafka-clients' annotations have no processor; classfile: annotations of libraries we do not ship;
                   options: release 25 on a newer JDK; serial: we never serialise -->
              <arg>-Xlint:all,-processing,-classfile,-options,-serial,-path,-this-escape</arg>
              <arg>-Werror</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <argLine>${test.jvm.args} --add-opens=java.base/sun.nio.ch=ALL-UNNAMED</argLine>
            <excludedGroups>${test.groups.excluded}</excludedGroups>
            <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
            <enablePropertiesElement>false</enablePropertiesElement>
            <statelessTestsetInfoReporter><disable>${test.quiet}</disable></statelessTestsetInfoReporter>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <!-- Room for the brokers of several classes. -->
            <argLine>${test.jvm.args} -Xmx3g</argLine>
            <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
            <enablePropertiesElement>false</enablePropertiesElement>
            <statelessTestsetInfoReporter><disable>${test.quiet}</disable></statelessTestsetInfoReporter>
            <classesDirectory>${project.build.outputDirectory}</classesDirectory>
            <groups>${test.groups}</groups>
            <excludedGroups>${test.groups.excluded}</excludedGroups>
            <runOrder>alphabetical</runOrder>
            <properties>
              <configurationParameters>
                junit.jupiter.execution.parallel.enabled=true
                junit.jupiter.execution.parallel.config.executor-service=WORKER_THREAD_POOL
                junit.jupiter.execution.parallel.mode.default=same_thread
                junit.jupiter.execution.parallel.mode.classes.default=concurrent
                junit.jupiter.execution.parallel.config.strategy=fixed
                junit.jupiter.execution.parallel.config.fixed.parallelism=${test.classes.at.a.time}
                junit.jupiter.execution.parallel.config.fixed.max-pool-size=64
              </configurationParameters>
            </properties>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <java>
              <!-- It also removes unused imports. -->
              <palantirJavaFormat>
                <version>${palantir.version}</version>
              </palantirJavaFormat>
              <licenseHeader>
                <content>// SPDX-License-Identifier: Apache-2.0</content>
              </licenseHeader>
            </java>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>environment</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireMavenVersion><version>[3.10,)</version></requireMavenVersion>
                <requireJavaVersion><version>[${java.release},)</version></requireJavaVersion>
                <banDuplicatePomDependencyVersions/>
                <dependencyConvergence/>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

</project>
