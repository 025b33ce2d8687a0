// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An offset as an HTTP client has it. An event cannot end within a character, so if a message does, the offset of the
 * event includes the bytes that the reader has not received. The next read begins with them.
 *
 * @param partial the first bytes of a UTF-8 sequence in hexadecimal, or empty
 */
record ClientOffset(String offset, String partial) {

    private static final Pattern WITH_PARTIAL = Pattern.compile("([^~]+)~([c-f][0-9a-f](?:[89ab][0-9a-f]){0,2})");

    static ClientOffset parse(String text) {
        if (text.indexOf('~') < 0) {
            return new ClientOffset(text, "");
        }
        Matcher parts = WITH_PARTIAL.matcher(text);
        return parts.matches() && StreamOffset.isValid(parts.group(1))
                ? new ClientOffset(parts.group(1), parts.group(2))
                : new ClientOffset(text, "");
    }

    byte[] partialBytes() {
        return HexFormat.of().parseHex(partial);
    }

    String text() {
        return partial.isEmpty() ? offset : offset + '~' + partial;
    }
}
