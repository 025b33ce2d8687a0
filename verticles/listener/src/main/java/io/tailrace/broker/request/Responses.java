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
            } catch (Throwable impossible) { // a generated setter of an int throws nothing
                throw new IllegalStateException(impossible);
            }
        });
    }

    /**
     * Returns the marker for a request that gets no response. The listener writes nothing, and continues with the next
     * request.
     */
    public static ApiMessage none() {
        return NONE;
    }

    /** Returns a completed future of {@link #none()}. */
    public static Future<ApiMessage> silence() {
        return Future.succeededFuture(NONE);
    }

    /** Returns true if {@code response} is the marker {@link #none()}. */
    @SuppressWarnings("ReferenceEquality")
    public static boolean isNone(ApiMessage response) {
        return response == NONE;
    }
}
