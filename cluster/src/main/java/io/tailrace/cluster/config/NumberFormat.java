// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import io.tailrace.cluster.metadata.TopicKey;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.Locale;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;

/** The formats of Kafka's serializers for numbers. Their bytes do not reveal them, so a topic's settings name them. */
public enum NumberFormat {
    NONE(-1),
    SHORT(Short.BYTES),
    INT(Integer.BYTES),
    LONG(Long.BYTES),
    FLOAT(Float.BYTES),
    DOUBLE(Double.BYTES);

    public static final TopicKey<NumberFormat> OF_KEYS = key("http.key.number.format");
    public static final TopicKey<NumberFormat> OF_VALUES = key("http.value.number.format");

    private final int bytes;

    NumberFormat(int bytes) {
        this.bytes = bytes;
    }

    private static TopicKey<NumberFormat> key(String name) {
        return new TopicKey<>(name, NONE, text -> valueOf(text.toUpperCase(Locale.ROOT)));
    }

    /** Returns null if the bytes have another length. */
    public @Nullable Number read(ByteBuffer stored) {
        int at = stored.position();
        return switch (stored.remaining() == bytes ? this : NONE) {
            case NONE -> null;
            case SHORT -> stored.getShort(at);
            case INT -> stored.getInt(at);
            case LONG -> stored.getLong(at);
            case FLOAT -> stored.getFloat(at);
            case DOUBLE -> stored.getDouble(at);
        };
    }

    /** Returns null if the text is no number of this format. */
    public @Nullable ByteBuffer write(String text) {
        try {
            return switch (this) {
                case NONE -> null;
                case SHORT -> ByteBuffer.allocate(bytes).putShort(0, Short.parseShort(text));
                case INT -> ByteBuffer.allocate(bytes).putInt(0, Integer.parseInt(text));
                case LONG -> ByteBuffer.allocate(bytes).putLong(0, Long.parseLong(text));
                case FLOAT -> ByteBuffer.allocate(bytes).putFloat(0, new BigDecimal(text).floatValue());
                case DOUBLE -> ByteBuffer.allocate(bytes).putDouble(0, new BigDecimal(text).doubleValue());
            };
        } catch (NumberFormatException otherText) {
            return null;
        }
    }

    /** Adds the keys as internal ones, because Apache Kafka does not have them. */
    static ConfigDef addTo(ConfigDef others) {
        return define(define(new ConfigDef(others), OF_KEYS, "keys"), OF_VALUES, "values");
    }

    private static ConfigDef define(ConfigDef all, TopicKey<NumberFormat> key, String part) {
        return all.defineInternal(
                key.name(),
                ConfigDef.Type.STRING,
                "none",
                ConfigDef.ValidString.in("none", "short", "int", "long", "float", "double"),
                ConfigDef.Importance.LOW,
                "The Kafka serializer for numbers that wrote the " + part
                        + ". Browsers, filters and the console then get them as numbers.");
    }
}
