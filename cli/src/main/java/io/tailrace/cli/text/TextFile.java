// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;

/**
 * The text of a small file, decoded with {@link Utf8Input}.
 *
 * @param text the text without a byte-order mark
 * @param certain whether the encoding is certain. It is false if the bytes are neither UTF-8 nor UTF-16. They are then
 *     read as Latin-1, which is reliable only for ASCII
 */
public record TextFile(String text, boolean certain) {

    public static TextFile read(Path file) throws IOException {
        byte[] bytes =
                Utf8Input.of(new ByteArrayInputStream(Files.readAllBytes(file))).readAllBytes();
        return Json.utf8(bytes)
                .map(text -> new TextFile(text, true))
                .orElseGet(() -> new TextFile(new String(bytes, ISO_8859_1), false));
    }

    /**
     * Parses the text as {@link Properties}.
     *
     * @throws IllegalArgumentException if it has a malformed Unicode escape
     */
    public Map<String, String> properties() throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(text));
        Map<String, String> values = new HashMap<>();
        properties.stringPropertyNames().forEach(name -> values.put(name, properties.getProperty(name)));
        return values;
    }
}
