// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.Call;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.LongPoll;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.bus.ApiCall;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.MessageConsumer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Serves Kafka's APIs to the gateway over the bus, with the handlers that also serve Kafka connections. So each
 * operation is checked and authorized in one place.
 */
public final class ApiCallVerticle extends VerticleBase {

    /** The listener name of requests from the gateway. */
    private static final String GATEWAY = "HTTP";

    private static final String CLIENT = "tailrace-gateway";

    private static final Pattern ADDRESS = Pattern.compile("[0-9a-fA-F.:%]+");
    private static final InetSocketAddress NO_ADDRESS = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private final Bus bus;
    private final ApiRegistry apis;
    private final Replies replies = new Replies();
    private @Nullable MessageConsumer<Call<ApiCall>> consumer;
    private long lastConnectionId;

    public ApiCallVerticle(Bus bus, ApiRegistry apis) {
        this.bus = bus;
        this.apis = apis;
    }

    @Override
    public Future<?> start() {
        MessageConsumer<Call<ApiCall>> made = bus.serveApis(this::take);
        consumer = made;
        return made.completion();
    }

    @Override
    public Future<?> stop() {
        return consumer == null ? Future.succeededFuture() : consumer.unregister();
    }

    /** Returns true if a request came from the gateway rather than from a Kafka listener. */
    static boolean isGateway(RequestContext context) {
        return context.listener().equals(GATEWAY);
    }

    private void take(Call<ApiCall> call) {
        handle(call.request())
                .onSuccess(response -> {
                    replies.reply(call, response);
                    replies.flush();
                })
                .onFailure(failure -> {
                    replies.fail(call, failure);
                    replies.flush();
                });
    }

    @SuppressWarnings("unchecked") // the registry holds each handler under the key of its request class
    private Future<ApiMessage> handle(ApiCall call) {
        ApiKeys key = ApiKeys.forId(call.request().apiKey());
        KafkaApi<ApiMessage> api = (KafkaApi<ApiMessage>) apis.find(key.id);
        if (api == null || !apis.serves(key.id, call.version())) {
            return Future.failedFuture(new IllegalArgumentException(key + " v" + call.version() + " is not served"));
        }
        RequestContext asker = new RequestContext(
                --lastConnectionId,
                GATEWAY,
                call.principal(),
                call.version(),
                0,
                call.clientId().isEmpty() ? CLIENT : call.clientId(),
                CLIENT,
                "",
                remote(call.host()),
                NO_ADDRESS,
                SteadyClock.nowMs(),
                context,
                new LongPoll());
        return Future.succeededFuture()
                .compose(now -> api.handle(asker, call.request()))
                .compose(response -> response instanceof ShareFetchResponseData it
                        ? context.executeBlocking(() -> HeapRecords.of(it), false)
                        : Future.succeededFuture(response));
    }

    /** Parses an IP address without a DNS lookup. Any other text becomes the loopback address. */
    private static InetSocketAddress remote(String host) {
        if (!ADDRESS.matcher(host).matches()) {
            return NO_ADDRESS;
        }
        try {
            return new InetSocketAddress(InetAddress.getByName(host), 0);
        } catch (UnknownHostException unreadable) {
            return NO_ADDRESS;
        }
    }
}
