// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;

/**
 * Decodes escapes for characters that are hard to type in a shell: {@code \t}, {@code \n}, {@code \0}, {@code \x1f},
 * {@code \\}.
 */
public final class Escapes {

    private static final String LETTERS = "tnr0\\";
    private static final String MEANINGS = "\t\n\r\0\\";

    private Escapes() {}

    /** Returns the UTF-8 bytes with escapes decoded. Unknown escapes are kept literally. */
    public static byte[] read(String written) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int i = 0; i < written.length(); i++) {
            int letter =
                    written.charAt(i) == '\\' && i + 1 < written.length() ? LETTERS.indexOf(written.charAt(i + 1)) : -1;
            if (letter >= 0) {
                bytes.write(MEANINGS.charAt(letter));
                i++;
            } else if (written.startsWith("\\x", i) && written.substring(i).matches("(?s)\\\\x[0-9A-Fa-f]{2}.*")) {
                bytes.write(Integer.parseInt(written.substring(i + 2, i + 4), 16));
                i += 3;
            } else {
                int end = written.offsetByCodePoints(i, 1);
                bytes.writeBytes(written.substring(i, end).getBytes(UTF_8));
                i = end - 1;
            }
        }
        return bytes.toByteArray();
    }
}
