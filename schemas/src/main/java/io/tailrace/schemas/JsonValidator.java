// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.Error;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.path.NodePath;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Validates values with networknt's validator, within a work limit. The validator sees only local references and may load nothing. */
final class JsonValidator {

    private static final int MAX_ERRORS = 20;
    private static final SchemaRegistry LIBRARY = SchemaRegistry.withDefaultDialect(
            SpecificationVersion.DRAFT_2020_12, library -> library.schemaCacheEnabled(false)
                    .schemaLoader(loader -> loader.allow(location -> false))
                    .schemaRegistryConfig(SchemaRegistryConfig.builder()
                            .preloadSchema(false)
                            .regularExpressionFactory(expression -> BoundedPattern.compile(expression)::matches)
                            .build()));
    private static final ExecutionConfig IN_ENGLISH =
            ExecutionConfig.builder().locale(Locale.ENGLISH).build();

    private final Schema schema;

    /** Counts the keywords that a validation evaluates: references can multiply them. */
    private static final class Counted extends ExecutionContext {

        private final long limit;
        private long steps;

        Counted(long limit) {
            super(IN_ENGLISH);
            this.limit = limit;
        }

        @Override
        public void evaluationPathAddLast(String keyword) {
            if (++steps > limit) {
                throw tooComplex();
            }
            super.evaluationPathAddLast(keyword);
        }

        /**
         * Returns the errors so far, after dropping those beyond the limit. The validator calls this for each
         * subschema, so a large record cannot collect a million errors.
         */
        @Override
        public List<Error> getErrors() {
            List<Error> errors = super.getErrors();
            if (errors.size() > MAX_ERRORS) {
                errors.subList(MAX_ERRORS, errors.size()).clear();
            }
            return errors;
        }
    }

    /** @param part the schema to validate against: the root of {@code rules}, or one of its subschemas */
    JsonValidator(JsonRules rules, JsonNode part) {
        ObjectNode document = JsonNodeFactory.instance.objectNode();
        document.putArray("allOf").add(part);
        schema = LIBRARY.getSchema(document.set(JsonRules.TARGETS, rules.targets()));
    }

    /** @throws InvalidDataException for the violation that is deepest in the value */
    void validate(JsonNode value, int jsonLength) {
        if (!hasSmallNumbers(value)) {
            throw new InvalidDataException("a number has more than " + JsonText.MAX_DIGITS + " digits");
        }
        Error error = errors(value, new Counted(100_000 + 10L * jsonLength)).stream()
                .max(Comparator.comparingInt(
                        found -> found.getInstanceLocation().getNameCount()))
                .orElse(null);
        if (error != null) {
            InvalidDataException failure = new InvalidDataException(error.getMessage());
            for (NodePath at = error.getInstanceLocation(); at.getParent() != null; at = at.getParent()) {
                failure = at.getElement(-1) instanceof Integer index
                        ? failure.inItem(index)
                        : failure.inField(at.getName(-1));
            }
            throw failure;
        }
    }

    boolean accepts(JsonNode value, SchemaComparison comparison) {
        Counted context = new Counted(100_000);
        boolean isValid = errors(value, context).isEmpty();
        comparison.spend(1 + context.steps);
        return isValid;
    }

    private List<Error> errors(JsonNode value, Counted context) {
        try {
            schema.validate(context, value);
            return context.getErrors();
        } catch (StackOverflowError e) {
            throw tooComplex();
        }
    }

    private static InvalidDataException tooComplex() {
        return new InvalidDataException("the schema needs too many steps to validate the record");
    }

    /**
     * Returns false if the value contains a number with a huge exponent. Arithmetic with 1e999999999 would take
     * minutes.
     */
    static boolean hasSmallNumbers(JsonNode value) {
        return value.isBigDecimal()
                ? Math.abs((long) value.decimalValue().scale()) <= JsonText.MAX_DIGITS
                : value.valueStream().allMatch(JsonValidator::hasSmallNumbers);
    }
}
