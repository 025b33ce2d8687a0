// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import io.tailrace.gateway.http.Answers;
import io.tailrace.gateway.http.LargeAnswer;
import io.tailrace.gateway.login.Login;
import io.tailrace.gateway.loop.LoopDependencies;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;

/** Serves {@code /metrics} in Prometheus' format. It contains group and topic names, so it needs permission to describe the cluster. */
record MetricsResource(LoopDependencies shared, Supplier<Future<String>> scrape) {

    static final String PATH = "/metrics";

    void mount(Router router) {
        Answers.get(router, PATH).handler(this::get);
    }

    private void get(RoutingContext ctx) {
        if (Login.visitor(ctx).mayOnCluster(AclOperation.DESCRIBE)) {
            LargeAnswer.send(
                    ctx,
                    LargeAnswer.heapBytes(shared.topics().metadata().image()),
                    "text/plain; version=0.0.4; charset=utf-8",
                    () -> scrape.get().map(Buffer::buffer));
        } else {
            Answers.refuse(ctx, "not allowed on the cluster: metrics need an ACL that allows describe on it");
        }
    }
}
