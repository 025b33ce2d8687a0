// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A JSON Schema of draft 4, 6, 7, 2019-09 or 2020-12. Without {@code $schema}, it is of draft 7. */
final class JsonSchema implements ParsedSchema {

    private static final JsonFactory SYNTAX = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(JsonText.MAX_DEPTH)
                    .build())
            .build();

    private final String text;
    private final @Nullable String title;
    private final JsonRules rules;
    private volatile @Nullable JsonValidator validator;

    private JsonSchema(JsonNode document, JsonRules rules) {
        this.text = document.toString();
        this.title = document.path("title").textValue();
        this.rules = rules;
    }

    static ParsedSchema parse(String text, Map<String, String> references, boolean validate, ParseBudget budget) {
        JsonDocuments documents = new JsonDocuments(text, references, budget);
        return new JsonSchema(documents.root(), JsonTranslator.translate(documents, validate, budget));
    }

    @Override
    public SchemaType type() {
        return SchemaType.JSON;
    }

    @Override
    public String text() {
        return text;
    }

    @Override
    public String normalizedText() {
        return JsonText.sort(JsonText.readSchema(text)).toString();
    }

    @Override
    public @Nullable String recordName(List<Integer> messageIndex) {
        return title;
    }

    @Override
    public Set<String> fieldNames() {
        return JsonRules.declared(rules.flatten(List.of(rules.root())));
    }

    /**
     * Accepts a change that Confluent's rules allow ({@link JsonEvolution}), unless the check demands a proof. Any
     * other change is compatible only if {@link JsonComparison} proves that this schema accepts all values of the
     * writer.
     */
    @Override
    public List<String> problemsReading(ParsedSchema writer, CompatibilityCheck check) {
        if (!(writer instanceof JsonSchema json)) {
            return SchemaComparison.ofTypes(this, writer);
        }
        boolean lenient = check.isLenient();
        if (!check.needsProof()
                && SchemaComparison.run(check, comparison -> new JsonEvolution(comparison, rules, json.rules, lenient)
                                .compare())
                        .isEmpty()) {
            return List.of();
        }
        return SchemaComparison.run(
                check, comparison -> new JsonComparison(comparison, rules, json.rules, lenient).compare());
    }

    /**
     * Returns the payload as text. It checks the JSON syntax but not the schema, because producers may write without
     * validation and their records must stay readable.
     */
    @Override
    public String toJson(ByteBuffer payload, List<Integer> messageIndex, int maxLength) {
        String json = UTF_8.decode(payload.slice()).toString();
        if (json.length() > maxLength) {
            throw JsonOutput.tooLong(maxLength);
        }
        try (JsonParser parser = SYNTAX.createParser(json)) {
            if (parser.nextToken() == null || parser.skipChildren().nextToken() != null) {
                throw new InvalidDataException("invalid JSON: expected exactly one value");
            }
            return json;
        } catch (JsonProcessingException e) {
            throw new InvalidDataException(JsonText.describe(e));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public byte[] fromJson(String json, List<Integer> messageIndex) {
        JsonValidator known = validator;
        if (known == null) {
            known = new JsonValidator(rules, rules.root());
            validator = known;
        }
        known.validate(JsonText.readData(json), json.length());
        return json.getBytes(UTF_8);
    }
}
