// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.request;

import io.vertx.core.Future;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.Optional;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

/** The empty response, and the throttle time in responses. */
public final class Responses {

    private static final ApiMessage NONE = new ApiVersionsResponseData();

    /** The setter of the throttle time, by response class; absent for responses that have none. */
    private static final ClassValue<Optional<MethodHandle>> THROTTLE_TIME = new ClassValue<>() {
        @Override
        protected Optional<MethodHandle> computeValue(Class<?> type) {
            try {
                return Optional.of(MethodHandles.publicLookup()
                        .findVirtual(type, "setThrottleTimeMs", MethodType.methodType(type, int.class)));
            } catch (NoSuchMethodException | IllegalAccessException none) {
                return Optional.empty();
            }
        }
    };

    private Responses() {}

    /** Sets the throttle time in a response, if it has that field. */
    public static void tellThrottleTime(ApiMessage response, int waitMs) {
        THROTTLE_TIME.get(response.getClass()).filter(any -> !isNone(response)).ifPresent(setter -> {
            try {
                Object unused = setter.invoke(response, waitMs);
            } catch (Throwable impossible) { // a generated setter of a number
                throw new IllegalStateException(impossible);
            }
        });
    }

    /** The answer to a request that gets none: the listener writes nothing and goes on with the next request of the connection. */
    public static ApiMessage none() {
        return NONE;
    }

    /** As {@link #none()}, when already known. */
    public static Future<ApiMessage> silence() {
        return Future.succeededFuture(NONE);
    }

    /** Whether this is {@link #none()}; compared by identity. */
    @SuppressWarnings("ReferenceEquality")
    public static boolean isNone(ApiMessage response) {
        return response == NONE;
    }
}
