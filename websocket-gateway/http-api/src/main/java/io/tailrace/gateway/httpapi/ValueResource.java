// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.decoding.KeyForms;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.http.Answers;
import io.tailrace.gateway.http.LargeAnswer;
import io.tailrace.gateway.login.Login;
import io.tailrace.gateway.loop.History;
import io.tailrace.gateway.loop.LoopDependencies;
import io.tailrace.gateway.loop.TopicFinder;
import io.tailrace.gateway.search.Match;
import io.tailrace.gateway.search.SearchRequest;
import io.tailrace.gateway.search.SearchScan;
import io.tailrace.gateway.session.ErrorCode;
import io.tailrace.gateway.session.Filter;
import io.tailrace.gateway.session.KeyScope;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/** {@code GET /v1/topics/:topic/value?key=…}: the newest record of a key. If none has these bytes, a text may be a decoded key. */
record ValueResource(LoopDependencies shared) {

    private static final int SAMPLES = 16;
    private static final int SAMPLE_BYTES = 8 * 1024;

    void mount(Router router) {
        Answers.get(router, "/v1/topics/:topic/value").handler(ctx -> get(ctx, ctx.pathParam("topic")));
    }

    private void get(RoutingContext ctx, String name) {
        Visitor visitor = Login.visitor(ctx);
        HttpServerResponse response = ctx.response();
        ByteBuffer key = key(ctx.queryParams());
        Filter asked = new Filter(key, null, List.of(), List.of());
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
        KeyForms forms = new KeyForms(TopicSchemas.of(shared.registry(), topic, visitor), key);
        AtomicBoolean triesForms = new AtomicBoolean();
        // Each search releases its memory before the next one waits for some.
        newest(ctx, topic, whole(filter, forms), 1, result -> {
                    triesForms.set(result.matches().isEmpty()
                            && !result.isPartial()
                            && ctx.queryParams().contains("key")
                            && forms.mayDiffer());
                    return triesForms.get() ? Future.succeededFuture() : respond(ctx, topic, result);
                })
                .compose(done -> triesForms.get() ? getDecoded(ctx, topic, forms) : Future.succeededFuture())
                .onFailure(failure -> LargeAnswer.fail(ctx, failure));
    }

    private Future<Void> getDecoded(RoutingContext ctx, TopicImage topic, KeyForms forms) {
        KeyScope allowed = Login.visitor(ctx).keys(topic.name());
        List<String> samples = new ArrayList<>();
        AtomicBoolean isPartial = new AtomicBoolean();
        Future<Void> sampled = !forms.needsSamples()
                ? Future.succeededFuture()
                : newest(ctx, topic, new SearchScan(ofKeys(allowed), null, SAMPLE_BYTES, false), SAMPLES, result -> {
                    for (Match match : result.matches()) {
                        if (Objects.requireNonNull(match.json()).toJsonObject().getValue("key") instanceof String key) {
                            samples.add(key);
                        }
                    }
                    isPartial.set(result.isPartial() && result.matches().isEmpty());
                    return Future.succeededFuture();
                });
        return sampled.compose(done -> shared.context().executeBlocking(() -> storedKeys(forms, samples), false))
                .compose(stored -> {
                    KeyScope keys = allowed == null ? stored : stored.within(allowed);
                    return keys.isEmpty()
                            ? respond(ctx, topic, new History.Result(List.of(), List.of(), List.of(), isPartial.get()))
                            : newest(ctx, topic, whole(ofKeys(keys), forms), 1, result -> respond(ctx, topic, result));
                });
    }

    private static KeyScope storedKeys(KeyForms forms, List<String> samples) {
        try {
            return new KeyScope(forms.all(samples), Set.of());
        } catch (IllegalArgumentException hasLogicalType) {
            throw BadFrameException.of(String.valueOf(hasLogicalType.getMessage()));
        }
    }

    private static Filter ofKeys(@Nullable KeyScope keys) {
        return new Filter(null, null, List.of(), List.of(), keys);
    }

    private static SearchScan whole(Filter filter, KeyForms forms) {
        return new SearchScan(filter, null, SearchRequest.WHOLE, false, forms.schemas());
    }

    private Future<Void> newest(
            RoutingContext ctx,
            TopicImage topic,
            SearchScan scan,
            int count,
            Function<History.Result, Future<Void>> consumer) {
        List<Integer> partitions =
                IntStream.range(0, topic.partitions().size()).boxed().toList();
        return shared.history()
                .newest(
                        new History.Request(topic, partitions, scan, count, () -> !ctx.response()
                                .closed()),
                        consumer);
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
