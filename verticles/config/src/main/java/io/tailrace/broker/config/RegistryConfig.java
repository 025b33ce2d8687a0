// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cluster.controller.InternalTopic;
import io.tailrace.schemas.registry.RegistryRecord;
import java.util.List;

/**
 * The schema registry's settings.
 *
 * @param port an additional port beside the node's HTTP port, or 0 for none
 */
public record RegistryConfig(boolean isEnabled, int port) {

    private static final int REPLICAS = 3;
    private static final int SEGMENT_BYTES = 16 << 20;

    static final Key<Boolean> ENABLE = Key.flag(
            "schema.registry.enable",
            true,
            "Whether the node serves Confluent's schema registry API and reads the topic _schemas. Set false on all"
                    + " nodes while another registry writes that topic.");
    static final Key<Integer> PORT = Key.integer(
            "schema.registry.port",
            0,
            0,
            65_535,
            "",
            "A second port for the schema registry, such as 8081; 0 for none. It has the host, encryption and login"
                    + " of http.port, which serves the registry too.");

    static final List<Key<?>> KEYS = List.of(ENABLE, PORT);

    static RegistryConfig from(Settings settings) {
        if (settings.get(PORT) > 0 && settings.get(PORT).equals(settings.get(HttpConfig.PORT))) {
            settings.problem(PORT.name() + " must differ from http.port, which serves the registry anyway");
        }
        return new RegistryConfig(settings.get(ENABLE), settings.get(ENABLE) ? settings.get(PORT) : 0);
    }

    /** Returns the topic {@code _schemas}, unless the registry is disabled. */
    public List<InternalTopic> topics() {
        int minInSync = InternalTopic.defaultMinInSync(REPLICAS);
        return isEnabled
                ? List.of(new InternalTopic(RegistryRecord.TOPIC, 1, REPLICAS, minInSync, SEGMENT_BYTES))
                : List.of();
    }
}
