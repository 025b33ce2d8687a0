// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.client.cli.text.Utf8Input;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The text of a small file, decoded with {@link Utf8Input}.
 *
 * @param text the text without a byte-order mark
 * @param certain false if the bytes are neither UTF-8 nor UTF-16. They are then read as Latin-1, which is reliable only
 *     for ASCII
 */
record TextFile(String text, boolean certain) {

    static TextFile read(Path file) throws IOException {
        return decode(Files.readAllBytes(file));
    }

    static TextFile decode(byte[] bytes) throws IOException {
        byte[] utf8 = Utf8Input.of(new ByteArrayInputStream(bytes)).readAllBytes();
        try {
            return new TextFile(UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8)).toString(), true);
        } catch (CharacterCodingException neither) {
            return new TextFile(new String(bytes, ISO_8859_1), false);
        }
    }
}
