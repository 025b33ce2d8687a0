// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import java.util.Map;

/** Parses schemas of all types. The library for a type is loaded only when the first schema of that type is parsed. */
public final class SchemaParser {

    /** Where a text comes from, and how strictly it is checked. */
    public enum Mode {
        /** A text that a registry has already stored. Only the rules that decoding relies on are checked. */
        STORED,
        /** A new text, for which only the rules that decoding relies on are checked. */
        LENIENT,
        /** A new text, which is checked against all rules of its specification. */
        STRICT
    }

    private SchemaParser() {}

    /**
     * Parses a schema. Nothing is fetched: a reference that is neither given nor built in is an error.
     *
     * @param text for Protobuf, a {@code .proto} file or a base64 {@code FileDescriptorProto}
     * @param referencedTextsByName all direct and indirect references, dependencies first
     * @param validate false for stored schemas, which an older or more tolerant registry may have accepted
     * @throws InvalidSchemaException if the text or a reference is invalid
     */
    public static ParsedSchema parse(
            SchemaType type, String text, Map<String, String> referencedTextsByName, boolean validate) {
        return parse(type, text, referencedTextsByName, validate ? Mode.STRICT : Mode.STORED, ParseBudget.unlimited());
    }

    /**
     * Parses a schema within a limit of memory.
     *
     * @throws SchemaTooLargeException if the budget is too small
     */
    public static ParsedSchema parse(
            SchemaType type, String text, Map<String, String> referencedTextsByName, Mode mode, ParseBudget budget) {
        try {
            return switch (type) {
                case AVRO -> AvroSchema.parse(text, referencedTextsByName, mode == Mode.STRICT, budget);
                case JSON -> JsonSchema.parse(text, referencedTextsByName, mode == Mode.STRICT, budget);
                case PROTOBUF -> ProtobufSchema.parse(text, referencedTextsByName, mode, budget);
            };
        } catch (InvalidSchemaException e) {
            throw e;
        } catch (RuntimeException e) {
            // The libraries report bad input with many types of exceptions.
            throw new InvalidSchemaException(e.getMessage() == null ? e.toString() : e.getMessage(), e);
        } catch (StackOverflowError e) {
            throw new InvalidSchemaException("the schema is nested too deeply");
        }
    }

    /** Parses and validates a schema without references. */
    public static ParsedSchema parse(SchemaType type, String text) {
        return parse(type, text, Map.of(), true);
    }
}
