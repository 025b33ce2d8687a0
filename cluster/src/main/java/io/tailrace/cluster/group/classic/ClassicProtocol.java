// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.classic;

import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.message.JoinGroupRequestData;

/**
 * An assignor that a classic member knows, with the member's subscription for it. Two instances are equal if their
 * names and metadata bytes are equal.
 *
 * @param metadata opaque to classic groups; in consumers' embedded format where the protocol type is {@code consumer}
 */
@SuppressWarnings("ArrayRecordComponent")
public record ClassicProtocol(String name, byte[] metadata) {

    /** Returns the protocols of a request, in the member's order of preference. */
    public static List<ClassicProtocol> of(JoinGroupRequestData join) {
        return join.protocols().stream()
                .map(protocol -> new ClassicProtocol(protocol.name(), protocol.metadata()))
                .toList();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ClassicProtocol that
                && name.equals(that.name)
                && Arrays.equals(metadata, that.metadata);
    }

    @Override
    public int hashCode() {
        return 31 * name.hashCode() + Arrays.hashCode(metadata);
    }

    @Override
    public String toString() {
        return name + Arrays.toString(metadata);
    }
}
