// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.client.RecordFormat;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.json.JsonMapper;

/**
 * Creates formats that write and read JSON with the application's mapper, so that {@code spring.jackson.*} and its
 * modules apply to records too. That is the {@code JsonMapper} bean of Jackson 3, or else the {@code ObjectMapper} bean
 * of Jackson 2.
 *
 * <pre>{@code
 * Consumer<String, Order> orders = client.consumer(strings(), json.of(Order.class));
 * }</pre>
 */
public final class JsonFormats {

    private final BeanFactory beans;

    JsonFormats(BeanFactory beans) {
        this.beans = beans;
    }

    /**
     * Returns the format of a class.
     *
     * @throws IllegalStateException if the application has no mapper
     */
    public <T> RecordFormat<T> of(Class<T> type) {
        return format(type);
    }

    /** Like {@link #of(Class)}, for a generic type such as {@code List<Order>}. */
    public <T> RecordFormat<T> of(ParameterizedTypeReference<T> type) {
        return format(type.getType());
    }

    private <T> RecordFormat<T> format(Type type) {
        RecordFormat<T> format =
                isPresent("tools.jackson.databind.json.JsonMapper") ? Jackson3.format(beans, type) : null;
        if (format == null && isPresent("com.fasterxml.jackson.databind.ObjectMapper")) {
            format = Jackson2.format(beans, type);
        }
        if (format == null) {
            throw new IllegalStateException(
                    "JSON of " + type.getTypeName()
                            + " needs a mapper bean of Jackson: add spring-boot-starter-jackson, or with Spring Boot 3 spring-boot-starter-json");
        }
        return format;
    }

    private static boolean isPresent(String name) {
        return ClassUtils.isPresent(name, JsonFormats.class.getClassLoader());
    }

    /** Each version has a class of its own, which the JVM loads only if that version is present. */
    private static final class Jackson3 {

        static <T> @Nullable RecordFormat<T> format(BeanFactory beans, Type type) {
            JsonMapper mapper = beans.getBeanProvider(JsonMapper.class).getIfAvailable();
            if (mapper == null) {
                return null;
            }
            var reader = mapper.readerFor(mapper.constructType(type));
            return RecordFormat.of(mapper::writeValueAsBytes, bytes -> reader.<T>readValue(bytes));
        }
    }

    private static final class Jackson2 {

        static <T> @Nullable RecordFormat<T> format(BeanFactory beans, Type type) {
            ObjectMapper mapper = beans.getBeanProvider(ObjectMapper.class).getIfAvailable();
            if (mapper == null) {
                return null;
            }
            var reader = mapper.readerFor(mapper.constructType(type));
            return RecordFormat.of(mapper::writeValueAsBytes, bytes -> reader.<T>readValue(bytes));
        }
    }
}
