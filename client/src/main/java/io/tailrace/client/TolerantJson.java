// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.vertx.core.json.jackson.DatabindCodec;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads JSON that may have unknown fields. It is a class of its own, because jackson-databind is optional. */
final class TolerantJson {

    /** @param source the parts of Vert.x' mapper that Jackson replaces when a setting or a module is added */
    private record Copy(List<Object> source, ObjectMapper mapper) {}

    private static volatile @Nullable Copy copy;

    private TolerantJson() {}

    static <T> RecordFormat<T> format(Class<T> type) {
        ObjectMapper shared = DatabindCodec.mapper();
        return RecordFormat.of(
                value -> mapper(shared).writeValueAsBytes(value), json -> read(mapper(shared), json, type));
    }

    /** Jackson's own check for trailing tokens also applies to nested reads, and so rejects a field of type JsonObject. */
    private static <T> T read(ObjectMapper mapper, byte[] json, Class<T> type) throws IOException {
        try (JsonParser in = mapper.createParser(json)) {
            T value = mapper.readValue(in, type);
            if (in.nextToken() != null) {
                throw JsonMappingException.from(in, "the JSON value is followed by " + in.getText());
            }
            return value;
        }
    }

    /** Returns an extended copy of the mapper. Applications may configure the mapper after they create a format. */
    private static ObjectMapper mapper(ObjectMapper shared) {
        List<Object> source = List.of(
                shared.getSerializationConfig(),
                shared.getDeserializationConfig(),
                shared.getSerializerFactory(),
                shared.getDeserializationContext());
        Copy current = copy;
        if (current == null || !current.source().equals(source)) {
            current = new Copy(
                    source,
                    shared.copy()
                            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                            .registerModule(JsonTimes.missingIn(shared))
                            .registerModule(JsonIntegers.module()));
            copy = current;
        }
        return current.mapper();
    }
}
