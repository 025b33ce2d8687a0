// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.vertx.core.json.jackson.DatabindCodec;

/** Reads JSON that may have unknown fields. It is a class of its own, because jackson-databind is optional. */
final class TolerantJson {

    private TolerantJson() {}

    static <T> RecordFormat<T> format(Class<T> type) {
        ObjectMapper mapper = DatabindCodec.mapper();
        return RecordFormat.of(mapper::writeValueAsBytes, json -> mapper.readerFor(type)
                .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .<T>readValue(json));
    }
}
