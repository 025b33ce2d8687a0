// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.impl.UnsupportedTypeDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.impl.UnsupportedTypeSerializer;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.YearMonth;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.function.Function;

/** Maps the types of {@code java.time} to ISO 8601 text, for applications that have registered no Jackson module for them. */
final class JsonTimes {

    private final SimpleModule module = new SimpleModule("tailrace-times");
    private final ObjectMapper probe;

    private JsonTimes(ObjectMapper probe) {
        this.probe = probe;
    }

    /** Returns a module for the types that the mapper cannot write or read. */
    static SimpleModule missingIn(ObjectMapper mapper) {
        // A mapper caches that a type is unsupported, and would then ignore a module that is registered later.
        JsonTimes times = new JsonTimes(mapper.copy());
        times.add(LocalDate.class, LocalDate::toString, LocalDate::parse);
        times.add(LocalTime.class, DateTimeFormatter.ISO_LOCAL_TIME::format, LocalTime::parse);
        times.add(LocalDateTime.class, DateTimeFormatter.ISO_LOCAL_DATE_TIME::format, LocalDateTime::parse);
        times.add(OffsetDateTime.class, DateTimeFormatter.ISO_OFFSET_DATE_TIME::format, OffsetDateTime::parse);
        times.add(ZonedDateTime.class, DateTimeFormatter.ISO_ZONED_DATE_TIME::format, ZonedDateTime::parse);
        times.add(YearMonth.class, YearMonth::toString, YearMonth::parse);
        times.add(Duration.class, Duration::toString, Duration::parse);
        times.add(Period.class, Period::toString, Period::parse);
        times.addKey(Instant.class, Instant::parse);
        return times.module;
    }

    private DeserializationContext reading() {
        return ((DefaultDeserializationContext) probe.getDeserializationContext())
                .createDummyInstance(probe.getDeserializationConfig());
    }

    /** Jackson writes the keys of a map with {@code toString}, but has no default for reading them. */
    private <T> void addKey(Class<T> type, Function<String, T> parse) {
        try {
            reading().findKeyDeserializer(probe.constructType(type), null);
        } catch (JsonMappingException missing) {
            module.addKeyDeserializer(type, new KeyDeserializer() {
                @Override
                public Object deserializeKey(String key, DeserializationContext context) throws IOException {
                    try {
                        return parse.apply(key);
                    } catch (DateTimeException invalid) {
                        throw context.weirdKeyException(type, key, "it is not valid ISO 8601");
                    }
                }
            });
        }
    }

    private <T> void add(Class<T> type, Function<T, String> format, Function<String, T> parse) {
        addKey(type, parse);
        try {
            if (probe.getSerializerProviderInstance().findValueSerializer(type) instanceof UnsupportedTypeSerializer) {
                module.addSerializer(type, new JsonSerializer<T>() {
                    @Override
                    public void serialize(T value, JsonGenerator out, SerializerProvider provider) throws IOException {
                        out.writeString(format.apply(value));
                    }
                });
            }
            if (reading().findNonContextualValueDeserializer(probe.constructType(type))
                    instanceof UnsupportedTypeDeserializer) {
                module.addDeserializer(type, new JsonDeserializer<T>() {
                    @Override
                    public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
                        try {
                            return parse.apply(in.getText());
                        } catch (DateTimeException invalid) {
                            throw context.weirdStringException(in.getText(), type, "it is not valid ISO 8601");
                        }
                    }
                });
            }
        } catch (JsonMappingException unusable) {
            // The application has its own mapping. Jackson reports this failure again if a record has the type.
        }
    }
}
