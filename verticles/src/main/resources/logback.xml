<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- The key log.format chooses between text and JSON. Set -Dlogback.configurationFile for another configuration. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <target>${tailrace.log.target:-System.out}</target>
    <filter class="io.tailrace.broker.command.ClosingListenerFilter"/>
    <filter class="io.tailrace.broker.logging.LibraryChatter"/>
    <encoder class="ch.qos.logback.core.encoder.LayoutWrappingEncoder">
      <layout class="io.tailrace.broker.logging.LineLayout"/>
    </encoder>
  </appender>
  <root level="${TAILRACE_LOG_LEVEL:-INFO}">
    <appender-ref ref="STDOUT"/>
  </root>
  <!-- A client library used inside the broker process only by its own commands; its chatter is not the broker's. -->
  <logger name="org.apache.kafka" level="WARN"/>
  <!-- The bench asks for a new topic until it is there; each time its client calls that an error. -->
  <logger name="org.apache.kafka.clients.admin.internals" level="OFF"/>
  <!-- The configuration's error names an unreadable file in one line. -->
  <logger name="org.apache.kafka.common.config.provider" level="OFF"/>
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- One line with a trace for each attempt to reach a voter that is away, many times a second. -->
  <logger name="org.apache.ratis.server.leader" level="ERROR"/>
  <logger name="com.hazelcast" level="WARN"/>
  <!-- Hazelcast names the logger of its joiner after our subclass. -->
  <logger name="io.tailrace.broker.membership.MemberContext" level="WARN"/>
  <!-- Likewise for each attempt to reach a member that is away; that it left is said by the metadata log. -->
  <logger name="com.hazelcast.internal.server.tcp" level="ERROR"/>
  <!-- It logs a stack trace for each ping to a node that is down. FailureDetector names that node once. -->
  <logger name="io.vertx.core.eventbus.impl.clustered.ClusteredEventBus" level="ERROR"/>
  <logger name="io.netty" level="WARN"/>
  <!-- That a machine has no network card, or names no DNS server. Both will do. -->
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <logger name="io.netty.resolver.dns" level="ERROR"/>
  <!-- At DEBUG the signer logs the session token. -->
  <logger name="software.amazon.awssdk" level="WARN"/>
  <logger name="io.smallrye.config" level="WARN"/>
</configuration>
