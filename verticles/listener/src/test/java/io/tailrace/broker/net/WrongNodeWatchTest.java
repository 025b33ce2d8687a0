// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.broker.request.NodeIdentity;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.support.LogLines;
import java.net.InetSocketAddress;
import java.util.List;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class WrongNodeWatchTest {

    private static final InetSocketAddress CLIENT = new InetSocketAddress("192.0.2.1", 40_000);
    private static final ApiMessage NOT_LEADER = new ListOffsetsResponseData()
            .setTopics(List.of(new ListOffsetsResponseData.ListOffsetsTopicResponse()
                    .setPartitions(List.of(new ListOffsetsResponseData.ListOffsetsPartitionResponse()
                            .setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code())))));

    private final LogLines log = new LogLines(KafkaListener.class.getName());
    private final WrongNodeWatch.Refreshes refreshes = new WrongNodeWatch.Refreshes();
    private final ConnectionServices services = new ConnectionServices(
            ListenerFixture.config(),
            ApiRegistry.of(List.of(), () -> ListenerFixture.FEATURES, () -> new NodeIdentity("cluster", 2)),
            ListenerDependencies.plain(new RequestBudget(1 << 20)));
    private final WrongNodeWatch named = new WrongNodeWatch(services, refreshes, true);
    private final WrongNodeWatch nameless = new WrongNodeWatch(services, refreshes, false);
    private long nowMs;

    @AfterEach
    void releaseLog() {
        log.close();
    }

    @Test
    void ignoresAClientWithStaleMetadata() {
        for (; nowMs < 60_000; nowMs += 300) {
            respond(named, "app", NOT_LEADER);
            refresh("another-app", ApiKeys.METADATA);
        }
        assertThat(advice()).isEmpty();
    }

    @Test
    void ignoresErrorsThatEndSoon() {
        for (; nowMs < 3_000; nowMs += 100) {
            respond(named, "app", NOT_LEADER);
            respond(nameless, "app", NOT_LEADER);
            refresh("app", ApiKeys.METADATA);
        }
        assertThat(advice()).isEmpty();
    }

    @Test
    void logsOnceForAFixedNameThatRefreshesOnAnotherConnection() {
        for (; nowMs < 20_000; nowMs += 1_000) {
            respond(named, "app", NOT_LEADER);
            refresh("app", ApiKeys.METADATA);
        }
        assertThat(advice()).singleElement().asString().contains("it names this node");
    }

    @Test
    void logsForAFixedNameThatKeepsMissingItsCoordinator() {
        for (; nowMs < 20_000; nowMs += 1_000) {
            respond(named, "app", new JoinGroupResponseData().setErrorCode(Errors.NOT_COORDINATOR.code()));
            refresh("app", ApiKeys.FIND_COORDINATOR);
        }
        assertThat(advice()).hasSize(1);
    }

    @Test
    void logsOnceForAClientWithoutANameThatRefreshesAtAnotherNode() {
        for (; nowMs < 20_000; nowMs += 1_000) {
            respond(nameless, "app", NOT_LEADER);
        }
        assertThat(advice()).singleElement().asString().contains("it names no node");
    }

    @Test
    void logsAtOnceIfTheClientSaysThatItExpectsAnotherNode() {
        respond(named, "app", new ApiVersionsResponseData().setErrorCode(Errors.REBOOTSTRAP_REQUIRED.code()));
        assertThat(advice()).hasSize(1);
    }

    private List<String> advice() {
        return log.messages().stream()
                .filter(line -> line.contains("client reached a wrong node"))
                .toList();
    }

    private void refresh(String clientId, ApiKeys api) {
        respond(new WrongNodeWatch(services, refreshes, true), clientId, api.messageType.newResponse());
    }

    private void respond(WrongNodeWatch watch, String clientId, ApiMessage response) {
        RequestContext context = new RequestContext(
                1, "TLS", KafkaPrincipal.ANONYMOUS, (short) 0, 1, clientId, "", "", CLIENT, CLIENT, nowMs, null, null);
        watch.throttleMs(context, ApiKeys.forId(response.apiKey()), response, new RequestThrottle.Work(0, 0));
    }
}
