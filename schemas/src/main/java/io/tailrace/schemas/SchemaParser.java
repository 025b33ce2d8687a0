// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import java.util.Map;

/** Parses schemas of all types. The library of a type loads with its first schema. */
public final class SchemaParser {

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
        try {
            return switch (type) {
                case AVRO -> AvroSchema.parse(text, referencedTextsByName, validate);
                case JSON -> JsonSchema.parse(text, referencedTextsByName, validate);
                case PROTOBUF -> ProtobufSchema.parse(text, referencedTextsByName, validate);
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
