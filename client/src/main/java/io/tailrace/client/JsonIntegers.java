// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.ArrayType;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.io.IOException;

/**
 * Rejects a fraction where an integer is expected. Jackson either reads 2.7 as 2 or rejects 2.0 too, which producers in
 * other languages write for 2.
 */
final class JsonIntegers extends DelegatingDeserializer {

    private static final long serialVersionUID = 1;

    private JsonIntegers(JsonDeserializer<?> standard) {
        super(standard);
    }

    static SimpleModule module() {
        return new SimpleModule("tailrace-integers").setDeserializerModifier(new BeanDeserializerModifier() {
            @Override
            public JsonDeserializer<?> modifyDeserializer(
                    DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> found) {
                return RecordFormat.INTEGER_TYPES.contains(bean.getBeanClass()) && ClassUtil.isJacksonStdImpl(found)
                        ? new JsonIntegers(found)
                        : found;
            }

            @Override
            public JsonDeserializer<?> modifyArrayDeserializer(
                    DeserializationConfig config, ArrayType type, BeanDescription bean, JsonDeserializer<?> found) {
                return modifyDeserializer(config, bean, found);
            }
        });
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> standard) {
        return new JsonIntegers(standard);
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
        check(in);
        if (!in.hasToken(JsonToken.START_ARRAY)) {
            return super.deserialize(in, context);
        }
        JsonParser elements = new JsonParserDelegate(in) {
            @Override
            public JsonToken nextToken() throws IOException {
                JsonToken token = in.nextToken();
                check(in);
                return token;
            }
        };
        return super.deserialize(elements, context);
    }

    private static void check(JsonParser in) throws IOException {
        if (in.hasToken(JsonToken.VALUE_NUMBER_FLOAT)
                && in.getDecimalValue().stripTrailingZeros().scale() > 0) {
            throw JsonMappingException.from(in, in.getText() + " is not an integer");
        }
    }
}
