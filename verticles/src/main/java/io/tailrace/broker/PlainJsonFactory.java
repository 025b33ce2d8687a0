// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.vertx.core.json.jackson.JacksonCodec;
import io.vertx.core.spi.JsonFactory;
import io.vertx.core.spi.json.JsonCodec;

/**
 * Keeps Vert.x on Jackson's streaming parser. Avro brings jackson-databind, which Vert.x would otherwise load at each start, also on a node
 * without schemas.
 */
public final class PlainJsonFactory implements JsonFactory {

    private final JsonCodec codec = new JacksonCodec();

    @Override
    public JsonCodec codec() {
        return codec;
    }
}
