// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.broker.bus.Call;
import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.replication.FollowerSession;
import org.jspecify.annotations.Nullable;

/** A read that waits for records at each of its partitions. */
final class ParkedRead extends DeadlineWheel.Deadline {

    private final ParkedReads host;
    private final Call<?> call;
    private final Read request;
    private final Authority authority;
    private final @Nullable HostedPartition[] partitions;

    /** The fetch session of the reading follower. Null for other readers. */
    private final @Nullable FollowerSession<ParkedReads.ParkedPosition> session;

    private final HostedPartitions shard;

    /** For each partition of this read, the list of reads that wait at that partition. */
    private final WaitList[] lists;

    /**
     * This read's index in the wait list of each of its partitions. {@link WaitList} updates it, and it allows removal
     * in constant time.
     */
    private final int[] places;

    /**
     * @param partitions null for each partition that has no log yet
     * @param session a follower's fetch session; null for other readers
     */
    ParkedRead(
            ParkedReads host,
            Call<?> call,
            Read request,
            Authority authority,
            @Nullable HostedPartition[] partitions,
            HostedPartitions shard,
            @Nullable FollowerSession<ParkedReads.ParkedPosition> session) {
        this.session = session;
        this.host = host;
        this.shard = shard;
        this.call = call;
        this.request = request;
        this.authority = authority;
        this.partitions = partitions;
        this.places = new int[partitions.length];
        this.lists = new WaitList[partitions.length];
        for (int part = 0; part < lists.length; part++) {
            HostedPartition partition = partitions[part];
            lists[part] = partition == null
                    ? shard.awaitingLog(request.parts().get(part).partition())
                    : partition.readers();
        }
    }

    HostedPartitions shard() {
        return shard;
    }

    Call<?> call() {
        return call;
    }

    Authority authority() {
        return authority;
    }

    Read request() {
        return request;
    }

    @Nullable
    FollowerSession<ParkedReads.ParkedPosition> session() {
        return session;
    }

    @Nullable
    HostedPartition[] partitions() {
        return partitions;
    }

    void park() {
        for (int part = 0; part < partitions.length; part++) {
            places[part] = lists[part].add(this, part);
        }
    }

    void unpark() {
        for (int part = 0; part < partitions.length; part++) {
            lists[part].remove(places[part]);
        }
    }

    void moved(int part, int place) {
        places[part] = place;
    }

    @Override
    void expire(long nowMs) {
        host.complete(this);
    }
}
