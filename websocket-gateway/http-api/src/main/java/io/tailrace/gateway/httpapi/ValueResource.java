// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.http.Answers;
import io.tailrace.gateway.http.LargeAnswer;
import io.tailrace.gateway.login.Login;
import io.tailrace.gateway.loop.History;
import io.tailrace.gateway.loop.LoopDependencies;
import io.tailrace.gateway.loop.TopicFinder;
import io.tailrace.gateway.search.SearchRequest;
import io.tailrace.gateway.search.SearchScan;
import io.tailrace.gateway.session.ErrorCode;
import io.tailrace.gateway.session.Filter;
import io.tailrace.gateway.wire.BadFrameException;
import io.tailrace.gateway.wire.ClientFrames;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.kafka.common.acl.AclOperation;

/** {@code GET /v1/topics/:topic/value?key=…}: the newest record of a key. */
record ValueResource(LoopDependencies shared) {

    void mount(Router router) {
        Answers.get(router, "/v1/topics/:topic/value").handler(ctx -> get(ctx, ctx.pathParam("topic")));
    }

    private void get(RoutingContext ctx, String name) {
        Visitor visitor = Login.visitor(ctx);
        HttpServerResponse response = ctx.response();
        Filter asked = new Filter(key(ctx.queryParams()), null, List.of(), List.of());
        TopicFinder.Found found = shared.topics().find(name, visitor, AclOperation.READ);
        TopicImage topic = found.topic();
        if (topic == null) {
            Answers.error(response, found.error(), found.text(name));
            return;
        }
        Filter filter = visitor.narrowed(asked, name);
        if (filter == null) {
            Answers.refuse(ctx, TopicFinder.OTHER_KEYS);
            return;
        }
        SearchScan scan = new SearchScan(
                filter, null, SearchRequest.WHOLE, false, TopicSchemas.of(shared.registry(), topic, visitor));
        List<Integer> partitions =
                IntStream.range(0, topic.partitions().size()).boxed().toList();
        shared.history()
                .newest(
                        new History.Request(topic, partitions, scan, 1, () -> !response.closed()),
                        result -> respond(ctx, topic, result))
                .onFailure(failure -> LargeAnswer.fail(ctx, failure));
    }

    private static ByteBuffer key(MultiMap parameters) {
        String text = parameters.get("key");
        String base64 = parameters.get("keyBase64");
        if ((text == null) == (base64 == null)) {
            throw BadFrameException.of("name the key by either key or keyBase64");
        }
        // Restore the plus signs of Base64, which URL decoding has turned into spaces.
        return Objects.requireNonNull(
                ClientFrames.key(base64 == null ? text : JsonObject.of("base64", base64.replace(' ', '+'))));
    }

    private Future<Void> respond(RoutingContext ctx, TopicImage topic, History.Result result) {
        if (result.isPartial()) {
            // Do not return the result of an incomplete search, because a newer record may be in the part that was not
            // searched.
            Answers.error(
                    ctx.response(),
                    ErrorCode.UNAVAILABLE,
                    shared.loop()
                            .search()
                            .indexProblem(topic)
                            .orElse("a partition is unavailable, or its key index is being built; try again"));
            return Future.succeededFuture();
        }
        Buffer record = result.matches().isEmpty()
                ? Buffer.buffer("null")
                : Objects.requireNonNull(result.matches().getFirst().json());
        return LargeAnswer.write(
                ctx,
                LargeAnswer.JSON,
                Buffer.buffer("{\"record\":").appendBuffer(record).appendString("}"));
    }
}
