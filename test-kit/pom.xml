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
  <artifactId>tailrace-test-kit</artifactId>
  <name>Tailrace test kit</name>
  <description>An in-memory broker for unit tests of applications, and a JUnit extension that starts a real node.</description>

  <properties>
    <!-- True if the jar includes the broker's classes, so that applications do not need those modules -->
    <broker.packed>false</broker.packed>
  </properties>

  <dependencies>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-client</artifactId></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-protocol</artifactId><optional>${broker.packed}</optional></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-log-store</artifactId><optional>${broker.packed}</optional></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-cluster</artifactId><optional>${broker.packed}</optional></dependency>
    <!-- For the in-memory registry. An application with schemas has it through tailrace-client-schemas. -->
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-schemas</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- The application has its own -->
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.tailrace</groupId><artifactId>tailrace-test-support</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive><manifestEntries><Automatic-Module-Name>io.tailrace.testing</Automatic-Module-Name></manifestEntries></archive>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The jar for other projects: mvn -P library -pl test-kit -am install -->
      <id>library</id>
      <properties>
        <maven.deploy.skip>false</maven.deploy.skip>
        <broker.packed>true</broker.packed>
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
            <!-- The parts of the broker, and the inner classes of kafka-clients that they need, under names of their own: see client/pom.xml -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-shade-plugin</artifactId>
            <version>3.6.2</version>
            <configuration>
              <minimizeJar>true</minimizeJar>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <includes>
                  <include>io.tailrace:tailrace-protocol</include>
                  <include>io.tailrace:tailrace-log-store</include>
                  <include>io.tailrace:tailrace-cluster</include>
                  <include>org.apache.kafka:*</include>
                  <include>com.google.re2j:re2j</include>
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
                    <exclude>%regex[org/apache/kafka/common/(?!GroupType|(message|protocol|requests|record/internal|compress|utils|network|security/scram|errors)/).*]</exclude>
                    <exclude>%regex[org/apache/kafka/common/errors/(?!(ControllerIdNotRegisteredException|GroupDeletionFailedException|InvalidRegularExpression|RebootstrapRequiredException|ShareSessionLimitReachedException|StreamsInvalidTopologyEpochException|StreamsInvalidTopologyException|StreamsTopologyDescriptionUpdateFailedException|StreamsTopologyFencedException)[.]).*]</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>META-INF/LICENSE*</exclude>
                    <exclude>META-INF/NOTICE*</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/LICENSE-re2j</resource>
                  <file>${project.basedir}/../packaging/licenses/re2j.txt</file>
                </transformer>
              </transformers>
              <relocations>
                <relocation><pattern>io.tailrace.protocol.</pattern><shadedPattern>io.tailrace.testing.protocol.</shadedPattern></relocation>
                <relocation><pattern>io.tailrace.log.</pattern><shadedPattern>io.tailrace.testing.log.</shadedPattern></relocation>
                <relocation><pattern>io.tailrace.cluster.</pattern><shadedPattern>io.tailrace.testing.cluster.</shadedPattern></relocation>
                <relocation><pattern>com.google.re2j.</pattern><shadedPattern>io.tailrace.testing.re2j.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.coordinator.</pattern><shadedPattern>io.tailrace.testing.kafka.coordinator.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.GroupType</pattern><shadedPattern>io.tailrace.testing.kafka.GroupType</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.message.</pattern><shadedPattern>io.tailrace.testing.kafka.message.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.protocol.</pattern><shadedPattern>io.tailrace.testing.kafka.protocol.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.requests.</pattern><shadedPattern>io.tailrace.testing.kafka.requests.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.record.internal.</pattern><shadedPattern>io.tailrace.testing.kafka.record.internal.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.compress.</pattern><shadedPattern>io.tailrace.testing.kafka.compress.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.utils.</pattern><shadedPattern>io.tailrace.testing.kafka.utils.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.network.</pattern><shadedPattern>io.tailrace.testing.kafka.network.</shadedPattern></relocation>
                <relocation><pattern>org.apache.kafka.common.security.scram.</pattern><shadedPattern>io.tailrace.testing.kafka.security.scram.</shadedPattern></relocation>
                <relocation>
                  <!-- Exceptions that kafka-clients 3.9 does not have -->
                  <pattern>org.apache.kafka.common.errors.</pattern>
                  <shadedPattern>io.tailrace.testing.kafka.errors.</shadedPattern>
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
