// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import java.util.EnumMap;
import java.util.Map;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The APIs and versions that an in-memory broker supports, with their handlers. */
final class Apis {

    /**
     * The client that has sent a request.
     *
     * @param connectionId unique for each connection
     * @param disconnect closes the connection without a response
     */
    record Caller(long connectionId, String clientId, short version, Runnable disconnect) {}

    /** Handles a request while holding the broker's lock. Returns null if the client expects no response. */
    interface Handler<T extends ApiMessage> {
        @Nullable
        ApiMessage handle(Caller caller, T request) throws InterruptedException;
    }

    private record Api(int oldest, int newest, Handler<ApiMessage> handler) {}

    private final Map<ApiKeys, Api> all = new EnumMap<>(ApiKeys.class);

    Apis() {
        add(ApiKeys.API_VERSIONS, 0, 5, (caller, request) -> versions(Errors.NONE));
    }

    @SuppressWarnings("unchecked") // each API has one request class
    <T extends ApiMessage> void add(ApiKeys key, int oldest, int newest, Handler<T> handler) {
        all.put(key, new Api(oldest, newest, (Handler<ApiMessage>) handler));
    }

    boolean has(ApiKeys key, short version) {
        Api api = all.get(key);
        return api != null && version >= api.oldest() && version <= api.newest();
    }

    @Nullable
    ApiMessage handle(ApiKeys key, Caller caller, ApiMessage request) throws InterruptedException {
        Api api = all.get(key);
        if (api == null) {
            throw new IllegalArgumentException("no handler for " + key);
        }
        return api.handler().handle(caller, request);
    }

    ApiVersionsResponseData versions(Errors error) {
        ApiVersionsResponseData versions = new ApiVersionsResponseData().setErrorCode(error.code());
        all.forEach((key, api) -> versions.apiKeys()
                .add(new ApiVersion()
                        .setApiKey(key.id)
                        .setMinVersion((short) api.oldest())
                        .setMaxVersion((short) api.newest())));
        return versions;
    }

    /** Lowers the newest version of an API, as an older broker would have it. */
    void limit(ApiKeys key, int newest) {
        all.computeIfPresent(key, (same, api) -> new Api(api.oldest(), newest, api.handler()));
    }
}
