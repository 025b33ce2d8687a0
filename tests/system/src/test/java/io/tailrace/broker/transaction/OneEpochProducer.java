// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import java.lang.reflect.Field;
import java.util.List;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.NodeApiVersions;
import org.apache.kafka.clients.producer.KafkaProducer;

/** Makes a stock producer speak the first transaction protocol, which librdkafka speaks, in a cluster that has both. */
public final class OneEpochProducer {

    private OneEpochProducer() {}

    /** It never hears that the feature {@code transaction.version} is 2: it believes to have newer news. To be called before the first transaction. */
    public static <K, V> KafkaProducer<K, V> of(KafkaProducer<K, V> producer) {
        try {
            Field field = KafkaProducer.class.getDeclaredField("apiVersions");
            field.setAccessible(true);
            ((ApiVersions) field.get(producer))
                    .update("none", new NodeApiVersions(List.of(), List.of(), List.of(), Long.MAX_VALUE));
            return producer;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("the producer has changed", e);
        }
    }
}
