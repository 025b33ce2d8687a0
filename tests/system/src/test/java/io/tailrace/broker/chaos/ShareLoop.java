// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A member of a share group on one partition. It accepts most records, and releases or rejects some. */
final class ShareLoop extends ClientLoop {

    private final String bootstrap;
    private final String topic;
    private final String group;
    private final boolean isByKey;
    private final ShareLedger ledger;

    ShareLoop(
            String bootstrap,
            String topic,
            String group,
            boolean isByKey,
            ShareLedger ledger,
            History history,
            long seed) {
        super("member", history, seed);
        this.bootstrap = bootstrap;
        this.topic = topic;
        this.group = group;
        this.isByKey = isByKey;
        this.ledger = ledger;
    }

    @Override
    void live(long untilMs) {
        Map<String, Object> config = configured(Map.of(
                "bootstrap.servers",
                bootstrap,
                "group.id",
                group,
                "share.acknowledgement.mode",
                "explicit",
                "share.acquire.mode",
                "record_limit",
                "max.poll.records",
                20));
        KafkaShareConsumer<String, String> consumer =
                new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        try {
            consumer.subscribe(List.of(topic));
            while (lives(untilMs)) {
                work(consumer);
            }
        } finally {
            consumer.close(random.nextBoolean() ? Duration.ZERO : Duration.ofSeconds(5));
        }
    }

    private void work(KafkaShareConsumer<String, String> consumer) {
        Map<Long, AcknowledgeType> said = new HashMap<>();
        List<Long> late = new ArrayList<>();
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
            if (isByKey && ledger.isLate(record.key(), record.offset())) {
                late.add(record.offset());
            }
            AcknowledgeType type =
                    switch (random.nextInt(20)) {
                        case 0 -> AcknowledgeType.RELEASE;
                        case 1 -> AcknowledgeType.REJECT;
                        default -> AcknowledgeType.ACCEPT;
                    };
            consumer.acknowledge(record, type);
            said.put(record.offset(), type);
        }
        if (said.isEmpty()) {
            return;
        }
        boolean confirmed;
        try {
            var told = consumer.commitSync(Duration.ofSeconds(20)).values();
            confirmed = !told.isEmpty() && told.stream().allMatch(Optional::isEmpty);
        } catch (KafkaException lost) {
            confirmed = false;
        }
        if (confirmed) {
            late.forEach(ledger::outOfOrder);
        }
        for (Map.Entry<Long, AcknowledgeType> each : said.entrySet()) {
            if (each.getValue() != AcknowledgeType.RELEASE) {
                if (!confirmed) {
                    ledger.unsure(each.getKey());
                } else if (each.getValue() == AcknowledgeType.ACCEPT) {
                    ledger.accepted(each.getKey());
                } else {
                    ledger.rejected(each.getKey());
                }
            }
        }
    }
}
