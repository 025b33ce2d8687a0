// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * A tagged field in which a client names its rack in Produce requests, for which Kafka defines no such field. Other
 * brokers skip it (KIP-482).
 */
public final class ClientRack {

    /** Far above Kafka's own tags, which count from 0. */
    private static final int TAG = 16_000;

    private ClientRack() {}

    /** Adds the rack to a request, which must then be written in a flexible version. */
    public static void add(Message request, String rack) {
        request.unknownTaggedFields().add(new RawTaggedField(TAG, rack.getBytes(UTF_8)));
    }

    /** Returns the rack that a request names, or the empty string. */
    public static String of(Message request) {
        for (RawTaggedField field : request.unknownTaggedFields()) {
            if (field.tag() == TAG) {
                return new String(field.data(), UTF_8);
            }
        }
        return "";
    }
}
