// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

/**
 * A registered schema that another schema uses.
 *
 * @param name an Avro full name, a {@code $ref} of JSON Schema, or a Protobuf import
 */
public record SchemaReference(String name, String subject, int version) {}
