// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.lookup;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.encoding.Encoding;
import io.tailrace.gateway.filter.View;
import io.tailrace.gateway.request.Filter;
import io.tailrace.gateway.value.Field;
import io.tailrace.gateway.value.Value;
import io.vertx.core.json.Json;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.record.internal.Record;

/**
 * Decides which selected records are sent with their values and headers. The others have only key, offset and timestamp.
 *
 * @param fields always empty. It keeps its place, because messages are encoded by position
 */
public record ValueFilter(
        Mode mode, List<Filter.HeaderTest> headers, List<String> fields, List<Test> tests, List<Choice> choices) {

    public static final ValueFilter ALL = new ValueFilter(Mode.UNDECODED, List.of(), List.of(), List.of(), List.of());
    public static final ValueFilter NONE = new ValueFilter(Mode.OMIT_ALL, List.of(), List.of(), List.of(), List.of());

    /** Says with which schemas values are decoded for the tests. */
    public enum Mode {
        OMIT_ALL,
        UNDECODED,
        TOPIC_SCHEMAS,
        ALL_SCHEMAS
    }

    /** A {@link Filter.FieldTest} with each operand as JSON. */
    public record Test(Field field, Filter.Comparison comparison, List<String> operands) {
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

    /** A {@link Filter.AnyOf} with the types that messages can have. */
    public record Choice(List<Alternative> alternatives) {
        static List<Choice> of(Filter filter) {
            return filter.choices().stream()
                    .map(choice -> new Choice(choice.alternatives().stream()
                            .map(it -> new Alternative(
                                    it.headers(),
                                    it.fields().stream().map(Test::of).toList(),
                                    of(it)))
                            .toList()))
                    .toList();
        }

        Filter.AnyOf decode() {
            return new Filter.AnyOf(alternatives.stream()
                    .map(it -> filter(it.headers, it.tests, it.choices))
                    .toList());
        }
    }

    /** One filter of a {@link Choice}. */
    public record Alternative(List<Filter.HeaderTest> headers, List<Test> tests, List<Choice> choices) {}

    static Filter filter(List<Filter.HeaderTest> headers, List<Test> tests, List<Choice> choices) {
        return new Filter(
                null,
                null,
                headers,
                tests.stream().map(Test::decode).toList(),
                null,
                choices.stream().map(Choice::decode).toList(),
                null);
    }

    /** Returns the tests of a subscriber's view, without those of the key. */
    public static ValueFilter of(View view) {
        TopicSchemas schemas = view.schemas();
        return new ValueFilter(
                schemas == null ? Mode.UNDECODED : schemas.allowsAll() ? Mode.ALL_SCHEMAS : Mode.TOPIC_SCHEMAS,
                view.filter().headers(),
                List.of(),
                view.filter().fields().stream().map(Test::of).toList(),
                Choice.of(view.filter()));
    }

    public Predicate<Record> compile(RegistryLag registry, TopicImage topic) {
        if (mode == Mode.OMIT_ALL) {
            return record -> false;
        }
        Filter filter = filter(headers, tests, choices);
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
