// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.gateway.session.Chunk;
import io.tailrace.gateway.session.Position;
import io.vertx.core.buffer.Buffer;

/** A subscriber that receives records from a shared read. */
public interface TailMember {

    /**
     * Delivers new records that match the member's view. No matching record lies between these and the previous chunk, or the position where
     * it joined. The member must check whether it already has some of them, and leave if so.
     */
    void onTail(int partition, Chunk<Buffer> chunk);

    /**
     * The shared read has dropped this member.
     *
     * @param served the member has received all its records before this position
     */
    void onTailMissed(int partition, Position served);
}
