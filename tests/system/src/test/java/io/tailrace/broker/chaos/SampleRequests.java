// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.Schema;

/** Builds a request of any Kafka API from its schema. Each list has one element, and each field a value by its name. */
final class SampleRequests {

    private SampleRequests() {}

    /** @param values by the Java names of the fields; all others keep their defaults. An empty list leaves a list empty */
    static ApiMessage of(ApiKeys api, short version, Map<String, Object> values) throws ReflectiveOperationException {
        return fill(api.messageType.newRequest(), version, values);
    }

    private static <T> T fill(T message, short version, Map<String, Object> values)
            throws ReflectiveOperationException {
        Schema schema = ((Schema[]) message.getClass().getField("SCHEMAS").get(null))[version];
        for (Field field : message.getClass().getDeclaredFields()) {
            if (schema.get(field.getName().replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT)) == null) {
                continue;
            }
            field.setAccessible(true);
            Object value = values.get(field.getName());
            if (Collection.class.isAssignableFrom(field.getType())) {
                addElement(message, field, version, values);
            } else if (value != null) {
                field.set(message, value);
            }
        }
        return message;
    }

    @SuppressWarnings("unchecked") // the element has the declared type
    private static void addElement(Object message, Field field, short version, Map<String, Object> values)
            throws ReflectiveOperationException {
        boolean isList = field.getType() == List.class;
        ParameterizedType type = (ParameterizedType)
                (isList ? field.getGenericType() : field.getType().getGenericSuperclass());
        Class<?> element = (Class<?>) type.getActualTypeArguments()[0];
        Object value = values.get(field.getName());
        if (element.isInstance(value)) {
            field.set(message, List.of(value));
        } else if (Message.class.isAssignableFrom(element)
                && field.get(message) != null
                && !List.of().equals(value)) {
            ((Collection<Object>) field.get(message))
                    .add(fill(element.getConstructor().newInstance(), version, values));
        }
    }
}
