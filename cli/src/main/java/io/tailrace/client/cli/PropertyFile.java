// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.tailrace.client.cli.text.Json;
import io.tailrace.client.cli.text.Lines;
import io.tailrace.client.cli.wire.CommandException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;

/** Reads a properties file in UTF-8 (with or without a byte-order mark), UTF-16 or, as Java's fallback, Latin-1. */
final class PropertyFile {

    private PropertyFile() {}

    static Map<String, String> read(Path file) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        Properties properties = new Properties();
        try (InputStream in = Files.newInputStream(file)) {
            Lines lines = new Lines(in);
            for (byte[] line = lines.next(); line != null; line = lines.next()) {
                text.writeBytes(line);
                text.write('\n');
            }
            byte[] bytes = text.toByteArray();
            properties.load(new StringReader(Json.utf8(bytes).orElseGet(() -> new String(bytes, ISO_8859_1))));
        } catch (NoSuchFileException missing) {
            throw new CommandException("there is no file " + file, missing);
        } catch (IOException | IllegalArgumentException unreadable) {
            throw new CommandException("cannot read " + file + ": " + unreadable.getMessage(), unreadable);
        }
        Map<String, String> read = new HashMap<>();
        properties.stringPropertyNames().forEach(name -> read.put(name, properties.getProperty(name)));
        return read;
    }
}
