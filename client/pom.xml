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
  <artifactId>tailrace-client</artifactId>
  <name>Tailrace client</name>
  <description>The reactive Java client.</description>

  <properties>
    <!-- True if the jar includes the classes of tailrace-protocol, so that applications do not need that module -->
    <protocol.packed>false</protocol.packed>
  </properties>

  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-protocol</artifactId><optional>${protocol.packed}</optional></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId></dependency>
    <dependency><groupId>io.smallrye.reactive</groupId><artifactId>mutiny</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- For the JSON formats, which use the Jackson that the application has -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>${jackson.version}</version><optional>true</optional></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>${jackson3.version}</version><optional>true</optional></dependency>
    <!-- For ClientMeters alone -->
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version><optional>true</optional></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-micrometer-metrics</artifactId><version>${vertx.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-support</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive><manifestEntries><Automatic-Module-Name>io.tailrace.client</Automatic-Module-Name></manifestEntries></archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- These tests show that the client works without it. The tests in client/tests have it. -->
          <classpathDependencyExcludes>com.fasterxml.jackson.core:jackson-databind,tools.jackson.core:jackson-databind,tools.jackson.core:jackson-core</classpathDependencyExcludes>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The jar for other projects: mvn -P library -pl client -am install -->
      <id>library</id>
      <properties>
        <maven.deploy.skip>false</maven.deploy.skip>
        <protocol.packed>true</protocol.packed>
      </properties>
      <build>
        <!-- Under the usual name, a later build without this profile would reuse the shaded jar. -->
        <finalName>${project.artifactId}-library</finalName>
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
          <plugin>
            <!-- The jar without shading, for the broker -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-jar-plugin</artifactId>
            <executions>
              <execution>
                <id>plain</id>
                <goals>
                  <goal>jar</goal>
                </goals>
                <configuration>
                  <classifier>plain</classifier>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <!-- The inner classes of kafka-clients move and change with its versions. The jar has those that the client needs, under names of
                 their own; public ones, such as serializers, come from whatever kafka-clients an application has. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-shade-plugin</artifactId>
            <version>3.6.2</version>
            <configuration>
              <minimizeJar>true</minimizeJar>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <includes>
                  <include>io.tailrace:tailrace-protocol</include>
                  <include>org.apache.kafka:kafka-clients</include>
                </includes>
              </artifactSet>
              <filters>
                <filter>
                  <artifact>org.apache.kafka:kafka-clients</artifact>
                  <excludes>
                    <exclude>META-INF/**</exclude>
                    <exclude>common/**</exclude>
                    <exclude>kafka/**</exclude>
                    <exclude>org/apache/kafka/server/**</exclude>
                    <exclude>org/apache/kafka/shaded/**</exclude>
                    <exclude>org/apache/kafka/clients/**</exclude>
                    <exclude>org/apache/kafka/common/*</exclude>
                    <exclude>%regex[org/apache/kafka/common/(?!(message|protocol|requests|record/internal|compress|utils|network|security/scram|errors)/).*]</exclude>
                    <exclude>%regex[org/apache/kafka/common/errors/(?!(ControllerIdNotRegisteredException|GroupDeletionFailedException|InvalidRegularExpression|RebootstrapRequiredException|ShareSessionLimitReachedException|StreamsInvalidTopologyEpochException|StreamsInvalidTopologyException|StreamsTopologyDescriptionUpdateFailedException|StreamsTopologyFencedException)[.]).*]</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>io.tailrace:tailrace-client</artifact>
                  <excludes>
                    <exclude>io/tailrace/client/ClientOptions.class</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>io.tailrace:tailrace-protocol</artifact>
                  <excludes>
                    <exclude>META-INF/**</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <!-- Not relocated, because its CompressionType must be that of the application's kafka-clients. -->
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>io/tailrace/client/ClientOptions.class</resource>
                  <file>${project.build.outputDirectory}/io/tailrace/client/ClientOptions.class</file>
                </transformer>
              </transformers>
              <relocations>
                <relocation><pattern>io.tailrace.protocol.</pattern><shadedPattern>io.tailrace.client.protocol.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.message.</pattern><shadedPattern>io.tailrace.client.kafka.message.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.protocol.</pattern><shadedPattern>io.tailrace.client.kafka.protocol.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.requests.</pattern><shadedPattern>io.tailrace.client.kafka.requests.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.record.internal.</pattern><shadedPattern>io.tailrace.client.kafka.record.internal.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.compress.</pattern><shadedPattern>io.tailrace.client.kafka.compress.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.utils.</pattern><shadedPattern>io.tailrace.client.kafka.utils.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.network.</pattern><shadedPattern>io.tailrace.client.kafka.network.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.security.scram.</pattern><shadedPattern>io.tailrace.client.kafka.security.scram.</shadedPattern></relocation>
                <relocation>
                  <!-- Exceptions that kafka-clients 3.9 does not have -->
                  <pattern>org.apache.kafka.common.errors.</pattern>
                  <shadedPattern>io.tailrace.client.kafka.errors.</shadedPattern>
                  <includes>
                    <include>org.apache.kafka.common.errors.ControllerIdNotRegisteredException</include>
                    <include>org.apache.kafka.common.errors.GroupDeletionFailedException</include>
                    <include>org.apache.kafka.common.errors.InvalidRegularExpression</include>
                    <include>org.apache.kafka.common.errors.RebootstrapRequiredException</include>
                    <include>org.apache.kafka.common.errors.ShareSessionLimitReachedException</include>
                    <include>org.apache.kafka.common.errors.StreamsInvalidTopologyEpochException</include>
                    <include>org.apache.kafka.common.errors.StreamsInvalidTopologyException</include>
                    <include>org.apache.kafka.common.errors.StreamsTopologyDescriptionUpdateFailedException</include>
                    <include>org.apache.kafka.common.errors.StreamsTopologyFencedException</include>
                  </includes>
                </relocation>
              </relocations>
            </configuration>
            <executions>
              <execution>
                <id>inner-classes</id>
                <phase>package</phase>
                <goals>
                  <goal>shade</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
