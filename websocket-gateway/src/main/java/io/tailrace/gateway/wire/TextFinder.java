// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;

/** Finds a text in UTF-8 bytes, ignoring case, without decoding them. It compares each character in its few possible forms. */
final class TextFinder {

    /** The possible encodings of each character. */
    private final byte[][][] forms;

    /** The bytes with which the text can start, so that most positions need only one comparison. */
    private final boolean[] begins = new boolean[256];

    /** @param text not empty */
    TextFinder(String text) {
        this.forms = text.codePoints().mapToObj(TextFinder::forms).toArray(byte[][][]::new);
        for (byte[] form : forms[0]) {
            begins[form[0] & 0xFF] = true;
        }
    }

    private static byte[][] forms(int character) {
        int upper = Character.toUpperCase(character);
        return IntStream.of(character, upper, Character.toLowerCase(character), Character.toLowerCase(upper))
                .distinct()
                .mapToObj(one -> Character.toString(one).getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
    }

    boolean isIn(ByteBuffer bytes) {
        int end = bytes.limit();
        for (int at = bytes.position(); at < end; at++) {
            if (begins[bytes.get(at) & 0xFF] && isAt(bytes, at)) {
                return true;
            }
        }
        return false;
    }

    private boolean isAt(ByteBuffer bytes, int start) {
        int at = start;
        for (byte[][] character : forms) {
            int length = length(character, bytes, at);
            if (length == 0) {
                return false;
            }
            at += length;
        }
        return true;
    }

    /** Returns the length of the form at this position, or 0 if none matches. */
    private static int length(byte[][] character, ByteBuffer bytes, int at) {
        for (byte[] form : character) {
            int same = 0;
            while (same < form.length && at + same < bytes.limit() && bytes.get(at + same) == form[same]) {
                same++;
            }
            if (same == form.length) {
                return same;
            }
        }
        return 0;
    }
}
