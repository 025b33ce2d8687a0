// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.protocol.DisconnectUser;
import io.tailrace.protocol.TieringReport;
import io.tailrace.protocol.health.ClusterEvent;
import io.tailrace.protocol.health.EventHistory;
import io.tailrace.protocol.health.HealthProtocol.DescribeHealth;
import io.tailrace.protocol.health.HealthProtocol.DescribeMetadataAge;
import io.tailrace.protocol.health.HealthProtocol.DescribeNodeStates;
import io.tailrace.protocol.health.HealthProtocol.ListEvents;
import io.tailrace.protocol.health.HealthProtocol.NodeReports;
import io.tailrace.protocol.health.HealthProtocol.NodeStates;
import io.tailrace.protocol.health.NodeReport;
import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.health.Severity;
import io.tailrace.protocol.mirror.MirrorProtocol.ConfirmMirrorBack;
import io.tailrace.protocol.mirror.MirrorProtocol.CopyProblems;
import io.tailrace.protocol.mirror.MirrorProtocol.DescribeMirror;
import io.tailrace.protocol.mirror.MirrorProtocol.DescribeMirrorProblems;
import io.tailrace.protocol.mirror.MirrorProtocol.MirrorReport;
import io.tailrace.protocol.mirror.MirrorProtocol.MirroredTopic;
import io.tailrace.protocol.mirror.MirrorProtocol.StartMirror;
import io.tailrace.protocol.mirror.MirrorProtocol.StopMirror;
import io.tailrace.protocol.mirror.MirrorProtocol.SwitchMirror;
import io.tailrace.protocol.mirror.MirrorProtocol.TruncateMirror;
import io.tailrace.protocol.schedule.ScheduleListing;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewDescription;
import io.tailrace.protocol.view.ViewProtocol.DescribeLedViews;
import io.tailrace.protocol.view.ViewProtocol.DescribeViews;
import io.tailrace.protocol.view.ViewProtocol.ViewList;
import io.tailrace.protocol.view.ViewStatus;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.junit.jupiter.api.Test;

final class AdminEnvelopeTest {

    private static final ByteBuffer KEY = ByteBuffer.wrap(new byte[] {' ', -1});

    @Test
    void eachRequestAndItsResponseSurviveTheEnvelope() {
        Problem problem = new Problem("code", Severity.CRITICAL, 1, 7, "a message", "an effect", "a remedy");
        NodeReport report = new NodeReport(1, 2, 3, 4, List.of(1, 2), List.of(1), List.of(), 5, List.of(problem));
        ClusterEvent event =
                new ClusterEvent(1, 2, new ClusterEvent.Origin(3, 4), "type", Severity.INFO, 5, "", "a text");
        ViewDescription view = new ViewDescription(
                ViewDefinition.of(Map.of("view.source", "s", "view.columns", "a,b", "view.by", "a", "view.claim", "c"))
                        .orElseThrow(),
                new ViewStatus(
                        "v",
                        ViewStatus.State.HALTED,
                        1,
                        2,
                        3,
                        4,
                        5,
                        6,
                        7,
                        "last one",
                        "a cause",
                        "a remedy",
                        "0:1",
                        Optional.empty()));

        survives(new DescribeMetadataAge(), 7L);
        survives(new DescribeNodeStates(), new NodeStates(7, Map.of(1, "cut off")));
        for (boolean flag : List.of(false, true)) {
            survives(new DescribeHealth(flag), new NodeReports(List.of(report, report)));
            survives(new ListEvents(flag, 9), new EventHistory(List.of(event), List.of(2, 3)));
            survives(new SwitchMirror(Set.of("a.b"), flag, !flag, 7), Report.of("one\ntwo"));
            survives(new StopMirror(flag), Report.DONE);
        }
        survives(new DescribeViews(List.of()), new ViewList(List.of(view, view)));
        survives(new DescribeLedViews(List.of("v")), new ViewList(List.of()));
        survives(
                new TieringReport.DescribeTiering(),
                new TieringReport.NodeState(
                        "s3://b",
                        Map.of("t", new TieringReport.Totals(1, 2, 3, 4)),
                        List.of("p 1", "p 2"),
                        List.of("n")));
        survives(
                new ScheduleListing.ListSchedules("t", 1, 2, 3, Optional.of(KEY)),
                new ScheduleListing(
                        "target",
                        9,
                        "",
                        List.of(new ScheduleListing.Item(1, 2, 3, KEY, ByteBuffer.allocate(0), 0, Optional.empty())),
                        Optional.empty(),
                        false));
        survives(
                new DescribeMirror(),
                new MirrorReport(
                        Optional.of("old:9092"),
                        List.of("a note"),
                        1,
                        List.of(
                                new MirroredTopic("a", "following", 2, Optional.of(0L), Optional.empty()),
                                new MirroredTopic("b", "stopped", 1, Optional.empty(), Optional.of("a problem")))));
        survives(new DescribeMirrorProblems(), new CopyProblems(Map.of("a", "a problem")));
        survives(new StartMirror(Map.of("source", "old:9092")), Report.DONE);
        survives(new TruncateMirror(Set.of("a")), Report.DONE);
        survives(new ConfirmMirrorBack(Map.of("a", 12L)), Report.DONE);
    }

    private static <R> void survives(PrivateRequest<R> request, R result) {
        AdminEnvelope.Received received =
                AdminEnvelope.open(AdminEnvelope.wrap(request)).orElseThrow();
        assertThat(received.name()).isEqualTo(request.getClass().getSimpleName());
        assertThat((Object) received.read(request.getClass())).isEqualTo(request);
        assertThat(AdminEnvelope.read(request, AdminEnvelope.respond(result))).isEqualTo(result);
        assertThatThrownBy(() ->
                        AdminEnvelope.read(request, AdminEnvelope.refuse(new ApiError(Errors.NOT_CONTROLLER, "why"))))
                .isInstanceOf(NotControllerException.class)
                .hasMessage("why");
    }

    @Test
    void aBrokerThatIgnoresARequestIsNeverTakenForASuccess() {
        for (PrivateRequest<?> request : List.of(new DisconnectUser("mira"), new DescribeHealth(false))) {
            assertThatThrownBy(() -> AdminEnvelope.read(request, withoutBody(Errors.NONE)))
                    .isInstanceOf(UnsupportedVersionException.class)
                    .hasMessageContainingAll("another release", "finish the upgrade");
        }
    }

    @Test
    void aRefusalOfTheListenerIsNotTakenForAnotherKindOfBroker() {
        var request = new DescribeViews(List.of());

        assertThatThrownBy(() -> AdminEnvelope.read(request, withoutBody(Errors.POLICY_VIOLATION)))
                .isInstanceOf(PolicyViolationException.class);
        assertThatThrownBy(() -> AdminEnvelope.read(request, withoutBody(Errors.CLUSTER_AUTHORIZATION_FAILED)))
                .isInstanceOf(UnsupportedVersionException.class);
    }

    private static ApiMessage withoutBody(Errors error) {
        return new DescribeConfigsResponseData()
                .setResults(List.of(new DescribeConfigsResult().setErrorCode(error.code())));
    }
}
