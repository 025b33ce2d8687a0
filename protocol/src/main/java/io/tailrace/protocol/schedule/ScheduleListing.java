// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Some of the records that wait in one partition of a scheduling topic, in the order of their due times. Its leader
 * returns them for a DescribeConfigs request with a resource type that Kafka does not have.
 *
 * @param waiting the number of all records that wait in the partition
 * @param problem why due records are not delivered, or empty
 */
public record ScheduleListing(String target, long waiting, String problem, List<Item> items) {
    public static final byte RESOURCE_TYPE = 115;
    public static final int MAX_ITEMS = 100;

    /** An item has this much of its value. */
    public static final int MAX_VALUE_BYTES = 1_024;

    private static final String BASE64 = "base64:";

    /** @param valueBytes the size of the whole value */
    public record Item(int partition, long offset, long dueMs, ByteBuffer key, ByteBuffer value, int valueBytes) {
        public static final Comparator<Item> BY_DUE_TIME = Comparator.comparingLong(Item::dueMs)
                .thenComparingInt(Item::partition)
                .thenComparingLong(Item::offset);

        /** Returns the key in the form that {@link #parseKey} reads: as it is if it is one line of text, else in Base64. */
        public String keyText() {
            String text = new String(Utils.toArray(key), UTF_8);
            boolean isPlain = !text.isEmpty()
                    && text.chars().noneMatch(Character::isISOControl)
                    && !text.startsWith(BASE64)
                    && parseKey(text).equals(key);
            return isPlain ? text : BASE64 + encode(key);
        }
    }

    /** Asks for the records from a due time and offset on, or for the record of one key. */
    public record Query(String topic, int partition, long fromMs, long fromOffset, @Nullable ByteBuffer key) {
        public DescribeConfigsRequestData request() {
            List<String> fields = new ArrayList<>(
                    List.of(Integer.toString(partition), Long.toString(fromMs), Long.toString(fromOffset)));
            if (key != null) {
                fields.add(encode(key));
            }
            return new DescribeConfigsRequestData()
                    .setResources(List.of(new DescribeConfigsResource()
                            .setResourceType(RESOURCE_TYPE)
                            .setResourceName(topic)
                            .setConfigurationKeys(fields)));
        }

        /** @throws IllegalArgumentException if the resource is malformed */
        public static Query of(DescribeConfigsResource resource) {
            List<String> fields = resource.configurationKeys();
            if (fields == null || fields.size() < 3) {
                throw new IllegalArgumentException("a query needs a partition, a time and an offset");
            }
            return new Query(
                    resource.resourceName(),
                    Integer.parseInt(fields.get(0)),
                    Long.parseLong(fields.get(1)),
                    Long.parseLong(fields.get(2)),
                    fields.size() > 3 ? decode(fields.get(3)) : null);
        }
    }

    /** @throws IllegalArgumentException if invalid Base64 follows the prefix {@code base64:} */
    public static ByteBuffer parseKey(String text) {
        return text.startsWith(BASE64)
                ? decode(text.substring(BASE64.length()))
                : ByteBuffer.wrap(text.getBytes(UTF_8));
    }

    public List<Map.Entry<String, String>> rows() {
        List<Map.Entry<String, String>> rows = new ArrayList<>(List.of(
                Map.entry("target", target),
                Map.entry("waiting", Long.toString(waiting)),
                Map.entry("problem", problem)));
        for (Item it : items) {
            rows.add(Map.entry(
                    "item",
                    it.partition + " " + it.offset + " " + it.dueMs + " " + encode(it.key) + " " + encode(it.value)
                            + " " + it.valueBytes));
        }
        return rows;
    }

    /** Parses a successful response. */
    public static ScheduleListing of(DescribeConfigsResult result) {
        List<DescribeConfigsResourceResult> rows = result.configs();
        List<Item> items = rows.stream()
                .filter(row -> row.name().equals("item"))
                .map(row -> row.value().split(" ", -1))
                .map(it -> new Item(
                        Integer.parseInt(it[0]),
                        Long.parseLong(it[1]),
                        Long.parseLong(it[2]),
                        decode(it[3]),
                        decode(it[4]),
                        Integer.parseInt(it[5])))
                .toList();
        return new ScheduleListing(
                rows.get(0).value(),
                Long.parseLong(rows.get(1).value()),
                rows.get(2).value(),
                items);
    }

    private static String encode(ByteBuffer bytes) {
        return Base64.getEncoder().encodeToString(Utils.toArray(bytes));
    }

    private static ByteBuffer decode(String text) {
        return ByteBuffer.wrap(Base64.getDecoder().decode(text));
    }
}
