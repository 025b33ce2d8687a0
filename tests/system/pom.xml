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
  <artifactId>tailrace-system-tests</artifactId>
  <name>Tailrace system tests</name>
  <description>Whole nodes and clusters, seen from outside by real clients, tools and browsers; and the rules of the house.</description>

  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-broker</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-support</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-listener</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-log-store</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-bench-drivers</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-smallrye</artifactId><scope>test</scope></dependency>
    <!-- For DependencyRulesTest, without Spring -->
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-spring-boot-starter</artifactId><version>${project.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-reactor</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client-schemas</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-api</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-kafka</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>smallrye-reactive-messaging-kafka-api</artifactId><scope>test</scope></dependency>
    <dependency><groupId>jakarta.enterprise</groupId><artifactId>jakarta.enterprise.cdi-api</artifactId><scope>test</scope></dependency>
    <dependency><groupId>jakarta.inject</groupId><artifactId>jakarta.inject-api</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-junit5</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.ow2.asm</groupId><artifactId>asm</artifactId><version>9.10.1</version><scope>test</scope></dependency>
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-chrome-driver</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- No other module needs the cores by now, so classes run at the same time. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <junit.jupiter.execution.parallel.mode.classes.default>concurrent</junit.jupiter.execution.parallel.mode.classes.default>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- An agent for nodes, not a library of the tests: JmxIT -->
            <id>jmx-exporter</id>
            <phase>pre-integration-test</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.directory}</outputDirectory>
              <artifactItems>
                <artifactItem><groupId>io.prometheus.jmx</groupId><artifactId>jmx_prometheus_javaagent</artifactId><version>1.0.1</version><destFileName>jmx-exporter.jar</destFileName></artifactItem>
              </artifactItems>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Tests that start a node in a process of its own start what is packaged: NodeJvm -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <!-- For the nodes in the tests' own JVM: EmbeddedLog -->
            <io.netty.leakDetection.level>simple</io.netty.leakDetection.level>
            <io.netty.leakDetection.samplingInterval>16</io.netty.leakDetection.samplingInterval>
            <io.netty.customResourceLeakDetector>io.tailrace.broker.EmbeddedLog$LeakDetector</io.netty.customResourceLeakDetector>
            <tailrace.test.jar>${project.basedir}/../../verticles/target/tailrace.jar</tailrace.test.jar>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Does not compile the simulations and integration tests that a plain build does not run; SmokeListTest checks the lists.
           Each other profile of this file turns this one off. -->
      <id>smoke</id>
      <activation>
        <activeByDefault>true</activeByDefault>
      </activation>
      <properties>
        <!-- Each of these classes has one node, and mostly waits for it. -->
        <test.classes.at.a.time>6</test.classes.at.a.time>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <testIncludes>
                <include>%regex[(?!.*(IT|Cases|Benchmark)[.]java).*[.]java]</include>
                <include>**/DataProtocolIT.java</include>
                <include>**/EarlierDataIT.java</include>
                <include>**/GatewayHttpIT.java</include>
                <include>**/GatewayIT.java</include>
                <include>**/GatewayKeysIT.java</include>
                <include>**/GatewayShareIT.java</include>
                <include>**/PackagedJarIT.java</include>
                <include>**/ProduceConsumeIT.java</include>
                <include>**/ReactiveClientIT.java</include>
              </testIncludes>
              <testExcludes>
                <exclude>**/simulation/**</exclude>
              </testExcludes>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- These need all classes. -->
    <profile><id>lint</id></profile>
    <profile><id>slow</id></profile>
    <profile>
      <id>cluster</id>
      <build>
        <plugins>
          <plugin>
            <!-- Only the optimizing compiler uses the processor's instructions for ciphers and hashes. It gets nothing else. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <argLine>${test.jvm.args} -Xmx3g -XX:TieredStopAtLevel=4 -XX:+UnlockDiagnosticVMOptions -XX:CompilerDirectivesFile=src/test/compiler-directives.json -XX:+DisplayVMOutputToStderr -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages</argLine>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile><id>browser</id></profile>
    <profile><id>foreign-clients</id></profile>
    <profile><id>ecosystem</id></profile>
    <profile><id>share-groups</id></profile>
    <profile><id>kafka-peer</id></profile>
    <profile><id>named-tests</id><activation><property><name>it.test</name></property></activation></profile>
    <profile>
      <!-- A run of many seeds is long enough to profit from the optimizing compiler. -->
      <id>many-seeds</id>
      <activation>
        <property>
          <name>tailrace.seeds</name>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <argLine>${test.jvm.args} -XX:TieredStopAtLevel=4 --add-opens=java.base/sun.nio.ch=ALL-UNNAMED</argLine>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The client's jar as other projects get it: OlderKafkaClientsIT -->
      <id>library</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <tailrace.client.jar>${project.basedir}/../../client/target/tailrace-client-library.jar</tailrace.client.jar>
                <tailrace.older.kafka>${project.build.directory}/older/kafka-clients.jar</tailrace.older.kafka>
              </systemPropertyVariables>
            </configuration>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <!-- The oldest kafka-clients that the reactive client works with: OlderKafkaClientsIT -->
                <id>older-kafka-clients</id>
                <phase>generate-test-resources</phase>
                <goals>
                  <goal>copy</goal>
                </goals>
                <configuration>
                  <outputDirectory>${project.build.directory}/older</outputDirectory>
                  <artifactItems>
                    <artifactItem><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>3.9.1</version><destFileName>kafka-clients.jar</destFileName></artifactItem>
                  </artifactItems>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
