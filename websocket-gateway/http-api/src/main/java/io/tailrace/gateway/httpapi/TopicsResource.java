// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.http.Answers;
import io.tailrace.gateway.http.LargeAnswer;
import io.tailrace.gateway.login.Login;
import io.tailrace.gateway.loop.LoopDependencies;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;

/** {@code /v1/topics}: lists the topics that the client may describe. */
record TopicsResource(LoopDependencies shared) {

    void mount(Router router) {
        Answers.get(router, "/v1/topics").handler(this::get);
    }

    private void get(RoutingContext ctx) {
        ClusterImage image = shared.topics().metadata().image();
        Visitor visitor = Login.visitor(ctx);
        LargeAnswer.send(
                ctx,
                LargeAnswer.heapBytes(image),
                LargeAnswer.JSON,
                () -> Future.succeededFuture(list(image, visitor)));
    }

    private static Buffer list(ClusterImage image, Visitor visitor) {
        JsonArray topics = new JsonArray();
        for (TopicImage topic : image.topics().values()) {
            if (visitor.sees(topic.name())) {
                topics.add(new JsonObject()
                        .put("name", topic.name())
                        .put("id", topic.id().toString())
                        .put("partitions", topic.partitions().size()));
            }
        }
        return new JsonObject().put("topics", topics).toBuffer();
    }
}
