// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.gateway.access.Visitor;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

final class ClusterRoutesTest {

    private static JsonObject traffic(Optional<Traffic.Overload> overload) {
        Traffic traffic = new Traffic(() -> new Traffic.Totals(0, 0, 0, 0), () -> overload);
        Visitor visitor = new Visitor(KafkaPrincipal.ANONYMOUS, "", (principal, host, operation, type, name) -> true);
        return new ClusterRoutes(1, null, null, null, traffic)
                .traffic(new AdminCall(visitor, List.of(), Map.of(), new JsonObject()))
                .result();
    }

    @Test
    void trafficNamesAnOverloadOnlyWhileThereIsOne() {
        assertThat(traffic(Optional.empty()).fieldNames()).containsExactly("node", "intervalMs", "points");
        assertThat(traffic(Optional.of(new Traffic.Overload("cpu", "its CPU is fully used")))
                        .getJsonObject("overload"))
                .isEqualTo(JsonObject.of("cause", "cpu", "reason", "its CPU is fully used"));
    }
}
