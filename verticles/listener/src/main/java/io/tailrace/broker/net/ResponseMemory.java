// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.util.internal.PlatformDependent;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Counts the bytes of responses that clients have not read yet, for all connections of a node. Records that go by sendfile do not
 * count.
 *
 * <p>Above the <em>ample</em> mark, a client gets no new response until it has read the last one. A client that reads nothing for
 * a while is disconnected. Above the limit, no client gets a new response until memory is free again.
 *
 * <p>Any thread.
 */
public final class ResponseMemory {

    /** Request frames have a quarter of the direct memory by default; the log and the sockets need some too. */
    private static final int SHARE = 4;

    /** APIs with a response size that depends on the cluster's state, which is unknown when the request arrives. */
    private static final Set<ApiKeys> LISTS = EnumSet.of(
            ApiKeys.DESCRIBE_GROUPS,
            ApiKeys.LIST_GROUPS,
            ApiKeys.CONSUMER_GROUP_DESCRIBE,
            ApiKeys.STREAMS_GROUP_DESCRIBE,
            ApiKeys.SHARE_GROUP_DESCRIBE,
            ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
            ApiKeys.DESCRIBE_LOG_DIRS,
            ApiKeys.DESCRIBE_PRODUCERS,
            ApiKeys.DESCRIBE_TRANSACTIONS,
            ApiKeys.LIST_TRANSACTIONS,
            ApiKeys.LIST_PARTITION_REASSIGNMENTS,
            ApiKeys.ELECT_LEADERS,
            ApiKeys.LIST_CONFIG_RESOURCES,
            ApiKeys.DESCRIBE_ACLS,
            ApiKeys.DESCRIBE_CLIENT_QUOTAS,
            ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
            ApiKeys.DESCRIBE_DELEGATION_TOKEN);

    /** The estimated heap for each encoded byte of a list response, which consists of many small objects. */
    private static final int OBJECT_BYTES = 8;

    private static final int UNKNOWN = 0;

    /** A decaying maximum of the encoded response size, by API. */
    private final AtomicLongArray listedBytes = new AtomicLongArray(ApiKeys.values().length);

    private final long boundBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    public ResponseMemory(long boundBytes) {
        if (boundBytes <= 0) {
            throw new IllegalArgumentException("bound must be positive: " + boundBytes);
        }
        this.boundBytes = boundBytes;
    }

    static ResponseMemory ofThisProcess() {
        return new ResponseMemory(Math.max(16L << 20, PlatformDependent.maxDirectMemory() / SHARE));
    }

    void change(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    long usedBytes() {
        return usedBytes.get();
    }

    boolean isAmple() {
        return usedBytes.get() < boundBytes / 2;
    }

    boolean hasRoom() {
        return usedBytes.get() < boundBytes;
    }

    /** Returns true if a response of this size fits the limit at all. */
    boolean canEverHold(long bytes) {
        return bytes <= boundBytes;
    }

    /**
     * Records the size of a response. A large size is expected for a while, because other clients may send the same
     * request.
     */
    void learn(ApiKeys api, long bytes) {
        if (LISTS.contains(api)) {
            listedBytes.accumulateAndGet(api.ordinal(), bytes, (before, now) -> Math.max(before - before / 8, now + 1));
        }
    }

    /**
     * Estimates the heap of the next response from earlier ones. Returns 0 for APIs whose response is proportional to
     * the request.
     *
     * @param first the estimate before the first response
     */
    long expectedHeapBytes(ApiKeys api, long first) {
        long bytes = listedBytes.get(api.ordinal());
        return !LISTS.contains(api) ? 0 : bytes == UNKNOWN ? first : bytes * OBJECT_BYTES;
    }
}
