// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.text;

import java.util.Locale;
import java.util.Optional;

/** Recognizes the format of a schema's file. */
public final class SchemaFiles {

    private SchemaFiles() {}

    /** Returns the registry's name of the format, or empty if the file's extension is unknown. */
    public static Optional<String> type(String file, String text) {
        return switch (file.substring(file.lastIndexOf('.') + 1).toLowerCase(Locale.ROOT)) {
            case "avro", "avsc" -> Optional.of("AVRO");
            case "protobuf", "proto" -> Optional.of("PROTOBUF");
            // Avro schemas are often saved with the extension .json too. Recognize them by the type "record", which
            // JSON Schema does not have.
            case "json" -> Optional.of(text.matches("(?s).*\"type\"\\s*:\\s*\"record\".*") ? "AVRO" : "JSON");
            default -> Optional.empty();
        };
    }
}
