// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.lookup;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.filter.View;
import io.tailrace.gateway.session.Filter;
import io.tailrace.gateway.value.Value;
import io.tailrace.gateway.wire.Encoding;
import io.vertx.core.json.Json;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.Record;

/**
 * Decides which selected records are sent with their values and headers. The others have only key, offset and timestamp.
 *
 * @param fields the tests of a 0.6.0 gateway
 * @param tests the tests of later gateways. A 0.6.0 leader compares differently, so it must not see them; it then sends
 *     more values, which the receiver tests
 */
public record ValueFilter(Mode mode, List<Filter.HeaderTest> headers, List<Field> fields, List<Test> tests) {

    public static final ValueFilter ALL = new ValueFilter(Mode.UNDECODED, List.of(), List.of(), List.of());
    public static final ValueFilter NONE = new ValueFilter(Mode.OMIT_ALL, List.of(), List.of(), List.of());

    /** Says with which schemas values are decoded for the tests. */
    public enum Mode {
        OMIT_ALL,
        UNDECODED,
        TOPIC_SCHEMAS,
        ALL_SCHEMAS
    }

    /** The type of an operand. JSON would not preserve it, and it decides how numbers are compared. */
    public enum Type {
        NULL,
        BOOLEAN,
        STRING,
        LONG,
        DOUBLE,
        BIG_INTEGER,
        BIG_DECIMAL
    }

    /** A {@link Filter.FieldTest} with each operand as JSON. */
    public record Test(io.tailrace.gateway.value.Field field, Filter.Comparison comparison, List<String> operands) {
        static Test of(Filter.FieldTest test) {
            return new Test(
                    test.field(),
                    test.comparison(),
                    test.operands().stream().map(Value::toString).toList());
        }

        Filter.FieldTest decode() {
            return new Filter.FieldTest(
                    field,
                    comparison,
                    operands.stream().map(it -> Value.of(Json.decodeValue(it))).toList());
        }
    }

    /** A {@link Filter.FieldTest} as 0.6.0 sends it. */
    public record Field(List<String> path, Filter.Comparison comparison, Type type, String operand) {
        Filter.FieldTest decode() {
            Object value =
                    switch (type) {
                        case NULL -> null;
                        case BOOLEAN -> Boolean.valueOf(operand);
                        case STRING -> operand;
                        case LONG -> Long.valueOf(operand);
                        case DOUBLE -> Double.valueOf(operand);
                        case BIG_INTEGER -> new BigInteger(operand);
                        case BIG_DECIMAL -> new BigDecimal(operand);
                    };
            return new Filter.FieldTest(path, comparison, value);
        }
    }

    /** Returns the tests of a subscriber's view, without those of the key. */
    public static ValueFilter of(View view) {
        TopicSchemas schemas = view.schemas();
        return new ValueFilter(
                schemas == null ? Mode.UNDECODED : schemas.allowsAll() ? Mode.ALL_SCHEMAS : Mode.TOPIC_SCHEMAS,
                view.filter().headers(),
                List.of(),
                view.filter().fields().stream().map(Test::of).toList());
    }

    public Predicate<Record> compile(RegistryLag registry, TopicImage topic) {
        if (mode == Mode.OMIT_ALL) {
            return record -> false;
        }
        Filter filter = new Filter(
                null,
                null,
                headers,
                Stream.concat(fields.stream().map(Field::decode), tests.stream().map(Test::decode))
                        .toList());
        View view = new View(Encoding.JSON_FRAME, filter)
                .decodedBy(
                        mode == Mode.UNDECODED ? null : TopicSchemas.shared(registry, topic, mode == Mode.ALL_SCHEMAS))
                .watched();
        return record -> {
            try {
                if (!view.examinesTypes()) {
                    return view.shows(record);
                }
                // The gateway derives its own type warning, so send the values that cause or clear one.
                boolean hadWarning = view.typeWarning() != null;
                return view.shows(record) || hadWarning || view.typeWarning() != null;
            } catch (RuntimeException schemaUnknown) {
                return true; // The receiver repeats the test, and handles the failure.
            }
        };
    }
}
