// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.lookup;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.session.Filter;
import io.tailrace.gateway.wire.Encoding;
import io.tailrace.gateway.wire.View;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.record.internal.Record;

/** Decides which selected records are sent with their values and headers. The others have only key, offset and timestamp. */
public record ValueFilter(Mode mode, List<Filter.HeaderTest> headers, List<Field> fields) {

    public static final ValueFilter ALL = new ValueFilter(Mode.UNDECODED, List.of(), List.of());
    public static final ValueFilter NONE = new ValueFilter(Mode.OMIT_ALL, List.of(), List.of());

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

    /** A {@link Filter.FieldTest} with the types that messages can have. */
    public record Field(List<String> path, Filter.Comparison comparison, Type type, String operand) {
        static Field of(Filter.FieldTest test) {
            Type type =
                    switch (test.operand()) {
                        case null -> Type.NULL;
                        case Boolean it -> Type.BOOLEAN;
                        case Double it -> Type.DOUBLE;
                        case BigInteger it -> Type.BIG_INTEGER;
                        case BigDecimal it -> Type.BIG_DECIMAL;
                        case Number it -> Type.LONG;
                        default -> Type.STRING;
                    };
            return new Field(test.path(), test.comparison(), type, String.valueOf(test.operand()));
        }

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
                view.filter().fields().stream().map(Field::of).toList());
    }

    Predicate<Record> compile(RegistryLag registry, TopicImage topic) {
        if (mode == Mode.OMIT_ALL) {
            return record -> false;
        }
        Filter filter = new Filter(
                null, null, headers, fields.stream().map(Field::decode).toList());
        View view = new View(Encoding.JSON_FRAME, filter)
                .decodedBy(
                        mode == Mode.UNDECODED ? null : TopicSchemas.shared(registry, topic, mode == Mode.ALL_SCHEMAS));
        return record -> {
            try {
                return view.shows(record);
            } catch (RuntimeException schemaUnknown) {
                return true; // The receiver repeats the test, and handles the failure.
            }
        };
    }
}
