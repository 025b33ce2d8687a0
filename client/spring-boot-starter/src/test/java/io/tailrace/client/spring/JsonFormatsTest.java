// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.client.RecordFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.core.ParameterizedTypeReference;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

final class JsonFormatsTest {

    record Order(String customerName) {}

    private static final ObjectMapper JACKSON_2 = new ObjectMapper()
            .setPropertyNamingStrategy(com.fasterxml.jackson.databind.PropertyNamingStrategies.SNAKE_CASE);

    private static final JsonMapper JACKSON_3 = JsonMapper.builder()
            .propertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE)
            .build();

    private static JsonFormats formats(Map<String, Object> beans) {
        return new JsonFormats(new StaticListableBeanFactory(beans));
    }

    private static void check(JsonFormats json, String written) {
        RecordFormat<Order> one = json.of(Order.class);
        assertThat(one.serialize("orders", new Order("Ada"))).asString(UTF_8).isEqualTo(written);
        assertThat(one.deserialize("orders", written.getBytes(UTF_8))).isEqualTo(new Order("Ada"));
        RecordFormat<List<Order>> many = json.of(new ParameterizedTypeReference<List<Order>>() {});
        assertThat(many.deserialize("orders", ("[" + written + "]").getBytes(UTF_8)))
                .containsExactly(new Order("Ada"));
    }

    @Test
    void usesTheMapperOfJackson2() {
        check(formats(Map.of("two", JACKSON_2)), "{\"customer_name\":\"Ada\"}");
    }

    @Test
    void prefersTheMapperOfJackson3() {
        check(formats(Map.of("two", JACKSON_2, "three", JACKSON_3)), "{\"customer-name\":\"Ada\"}");
    }

    @Test
    void namesTheDependencyIfThereIsNoMapper() {
        assertThatThrownBy(() -> formats(Map.of()).of(Order.class)).hasMessageContaining("spring-boot-starter-jackson");
    }
}
