// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.request;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * The APIs one listener serves. ApiVersions advertises what is registered; nothing else is answered.
 *
 * <p>Immutable; any thread.
 */
public final class ApiRegistry {

    private final @Nullable KafkaApi<?>[] byKey;
    private final List<KafkaApi<?>> inKeyOrder;
    private final LongConsumer closings;
    private final Supplier<NodeState> state;

    private ApiRegistry(
            List<KafkaApi<?>> apis,
            Supplier<BrokerFeatures> features,
            Supplier<NodeIdentity> identity,
            LongConsumer closings,
            Supplier<NodeState> state) {
        this.closings = closings;
        this.state = state;
        List<KafkaApi<?>> all = new ArrayList<>(apis);
        all.add(new ApiVersionsApi(this, features, identity));
        all.sort((a, b) -> Short.compare(a.key().id, b.key().id));
        byKey = new KafkaApi<?>[all.get(all.size() - 1).key().id + 1];
        for (KafkaApi<?> api : all) {
            if (byKey[api.key().id] != null) {
                throw new IllegalArgumentException("two handlers for " + api.key());
            }
            byKey[api.key().id] = api;
        }
        inKeyOrder = List.copyOf(all);
    }

    /**
     * Returns a registry of {@code apis} plus ApiVersions.
     *
     * @param features called for each ApiVersions request, on any thread; must not block
     * @param identity called like {@code features}
     * @throws IllegalArgumentException if two handlers have the same key
     */
    public static ApiRegistry of(
            List<? extends KafkaApi<?>> apis, Supplier<BrokerFeatures> features, Supplier<NodeIdentity> identity) {
        return of(apis, features, identity, connectionId -> {}, () -> NodeState.SERVING);
    }

    /**
     * Returns a registry for APIs that keep state for each connection.
     *
     * @param closings receives the id of each closed connection, on its event loop, after its last request was started
     * @param state called like {@code features}
     */
    public static ApiRegistry of(
            List<? extends KafkaApi<?>> apis,
            Supplier<BrokerFeatures> features,
            Supplier<NodeIdentity> identity,
            LongConsumer closings,
            Supplier<NodeState> state) {
        return new ApiRegistry(List.copyOf(apis), features, identity, closings, state);
    }

    /** Returns how well the node can serve now. */
    public NodeState nodeState() {
        return state.get();
    }

    /** Notifies the APIs that a connection has closed. */
    public void connectionClosed(long connectionId) {
        closings.accept(connectionId);
    }

    /** See {@link KafkaApi#cancel}. */
    public void cancel(ApiKeys key, long connectionId) {
        KafkaApi<?> api = find(key.id);
        if (api != null) {
            api.cancel(connectionId);
        }
    }

    /** Returns the handler of {@code apiKey}, or null if none is registered. */
    public @Nullable KafkaApi<?> find(short apiKey) {
        return apiKey >= 0 && apiKey < byKey.length ? byKey[apiKey] : null;
    }

    /** Returns true if this API and version are served. Produce 0 to 2 are advertised, but not served. */
    public boolean serves(short apiKey, short version) {
        KafkaApi<?> api = find(apiKey);
        return api != null && version >= api.lowestVersion() && version <= api.highestVersion();
    }

    /** The APIs that ApiVersions lists, in the order of their keys. */
    ApiVersionCollection advertised() {
        ApiVersionCollection versions = new ApiVersionCollection(inKeyOrder.size());
        for (KafkaApi<?> api : inKeyOrder) {
            if (api.isAdvertised()) {
                versions.add(advertised(api));
            }
        }
        return versions;
    }

    static ApiVersion advertised(KafkaApi<?> api) {
        // librdkafka before 2.11.1 looks for an old Produce version and sends uncompressed when it is missing
        // (librdkafka#4956).
        short lowest =
                api.key() == ApiKeys.PRODUCE ? ApiKeys.PRODUCE_API_VERSIONS_RESPONSE_MIN_VERSION : api.lowestVersion();
        return new ApiVersion().setApiKey(api.key().id).setMinVersion(lowest).setMaxVersion(api.highestVersion());
    }
}
