// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import io.tailrace.cluster.group.classic.ClassicProtocol;
import java.util.List;

/**
 * The classic protocol's fields of a member of a consumer group. They are needed to serve the member and to downgrade
 * the group. Immutable.
 *
 * @param sessionTimeoutMs chosen by the member, as usual in the classic protocol
 * @param protocols those of its last JoinGroup, in its order of preference; at least one
 */
public record ClassicMetadata(int sessionTimeoutMs, List<ClassicProtocol> protocols) {

    public ClassicMetadata {
        protocols = List.copyOf(protocols);
    }
}
