// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static io.tailrace.client.RecordFormat.tolerantJson;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import io.tailrace.client.RecordFormat;
import io.vertx.core.json.jackson.DatabindCodec;
import org.apache.kafka.common.errors.SerializationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The JSON formats for an application's classes, which need jackson-databind. */
class JsonFormatsTest {
    record Item(String name) {}

    record Order(int orderId, Item item) {}

    private static final Order ORDER = new Order(7, new Item("pen"));

    @Test
    void theTolerantFormatIgnoresNewFieldsAndLeavesTheSharedMapperStrict() {
        byte[] grown = "{\"orderId\":7,\"note\":[1],\"item\":{\"name\":\"pen\",\"colour\":\"red\"}}".getBytes(UTF_8);

        assertThat(tolerantJson(Order.class).deserialize("t", grown)).isEqualTo(ORDER);
        assertThatThrownBy(() -> DatabindCodec.mapper().readValue(grown, Order.class))
                .hasMessageContaining("Unrecognized field");
        assertThat(tolerantJson(Order.class).serialize("t", ORDER))
                .isEqualTo("{\"orderId\":7,\"item\":{\"name\":\"pen\"}}".getBytes(UTF_8));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{\"orderId\":", "{\"orderId\":\"seven\"}", "{} {}"})
    void theTolerantFormatRejectsInvalidRecords(String text) {
        assertThatThrownBy(() -> tolerantJson(Order.class).deserialize("t", text.getBytes(UTF_8)))
                .isInstanceOf(SerializationException.class);
    }

    @Test
    void anApplicationBringsItsOwnMapper() {
        ObjectMapper mapper = new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
        RecordFormat<Order> format =
                RecordFormat.of(mapper::writeValueAsBytes, bytes -> mapper.readValue(bytes, Order.class));

        byte[] bytes = format.serialize("t", ORDER);

        assertThat(bytes).asString(UTF_8).contains("order_id");
        assertThat(format.deserialize("t", bytes)).isEqualTo(ORDER);
        assertThatThrownBy(() -> format.deserialize("t", new byte[] {'{'})).isInstanceOf(SerializationException.class);
    }
}
