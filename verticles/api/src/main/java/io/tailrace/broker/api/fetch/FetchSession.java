// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.fetch;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;

/**
 * The fetch session of one consumer (KIP-227). A consumer has at most one request in flight; the lock guards against clients that
 * send more.
 */
final class FetchSession {

    private final int id;
    private final boolean byTopicId;
    private final Map<FetchTarget, ReaderPosition> positions = new LinkedHashMap<>();
    private int nextEpoch = 1;
    private volatile long lastUsedMs;
    private volatile int size;

    FetchSession(int id, boolean byTopicId, long nowMs) {
        this.id = id;
        this.byTopicId = byTopicId;
        this.lastUsedMs = nowMs;
    }

    int id() {
        return id;
    }

    boolean byTopicId() {
        return byTopicId;
    }

    long lastUsedMs() {
        return lastUsedMs;
    }

    int size() {
        return size;
    }

    /**
     * Returns true if this is the epoch of the next request. Epochs wrap around to 1, because 0 opens a session and -1
     * closes it.
     */
    synchronized boolean isAt(int epoch) {
        return epoch == nextEpoch;
    }

    synchronized boolean advance(int epoch, long nowMs) {
        if (epoch != nextEpoch) {
            return false;
        }
        nextEpoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
        lastUsedMs = nowMs;
        return true;
    }

    synchronized void update(FetchRequestData request) {
        for (FetchTopic topic : request.topics()) {
            for (FetchPartition partition : topic.partitions()) {
                FetchTarget target = target(byTopicId, topic.topicId(), topic.topic(), partition.partition());
                ReaderPosition position = positions.get(target);
                if (position == null) {
                    positions.put(target, new ReaderPosition(target, partition));
                } else {
                    position.update(partition);
                }
            }
        }
        for (ForgottenTopic topic : request.forgottenTopicsData()) {
            for (int partition : topic.partitions()) {
                positions.remove(target(byTopicId, topic.topicId(), topic.topic(), partition));
            }
        }
        size = positions.size();
    }

    synchronized List<ReaderPosition> positions() {
        return new ArrayList<>(positions.values());
    }

    /** Moves the partitions that returned data to the end, so that none starves when responses are full. */
    synchronized void served(List<ReaderPosition> gaveData) {
        for (ReaderPosition position : gaveData) {
            if (positions.remove(position.target(), position)) {
                positions.put(position.target(), position);
            }
        }
    }

    static FetchTarget target(boolean byTopicId, Uuid topicId, String topic, int partition) {
        return byTopicId ? new FetchTarget(topicId, "", partition) : new FetchTarget(Uuid.ZERO_UUID, topic, partition);
    }
}
