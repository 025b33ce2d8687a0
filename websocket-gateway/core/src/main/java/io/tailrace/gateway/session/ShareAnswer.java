// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The ways in which a client can acknowledge records of a share group. The ordinals must equal the acknowledgement
 * types of Kafka's protocol.
 */
public enum ShareAnswer {
    /** There is no record at this offset. Clients never send this. */
    GAP,
    ACCEPT,
    RELEASE,
    REJECT,
    RENEW;

    /** Returns the constant with this name in the protocol. */
    public static Optional<ShareAnswer> of(String text) {
        return said().filter(it -> it.text().equals(text)).findFirst();
    }

    /** Returns the names of the acknowledgement types that clients may send. */
    public static List<String> texts() {
        return said().map(ShareAnswer::text).toList();
    }

    private static Stream<ShareAnswer> said() {
        return Stream.of(values()).filter(it -> it != GAP);
    }

    private String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the acknowledgement type's number in Kafka's protocol. */
    public byte code() {
        return (byte) ordinal();
    }
}
