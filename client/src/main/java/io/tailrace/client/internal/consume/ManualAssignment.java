// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.vertx.core.Future;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Replaces the group protocol when the application chooses the partitions. The coordinator only stores offsets. It runs
 * only on the client's context.
 */
final class ManualAssignment implements GroupProtocol {

    private final Set<TopicPartition> partitions;
    private final Member member;

    ManualAssignment(Set<TopicPartition> partitions, Member member) {
        this.partitions = partitions;
        this.member = member;
    }

    @Override
    public MemberHandle handle() {
        return MemberHandle.NONE;
    }

    @Override
    public void subscribe(Collection<String> topics) {
        Map<TopicPartition, Uuid> all = new HashMap<>();
        partitions.forEach(partition -> all.put(partition, Uuid.ZERO_UUID));
        member.joined();
        member.assign(all);
    }

    @Override
    public void moved(boolean hasRevoked) {}

    @Override
    public Future<Void> leave() {
        return Future.succeededFuture();
    }
}
