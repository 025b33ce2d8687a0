// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

/** Finds values in compact JSON by the text before them, which is far cheaper than parsing each frame. */
final class Fields {

    private Fields() {}

    /** Returns the number after a prefix such as {@code "offset":}, or 0 if the prefix does not occur. */
    static int number(String json, String prefix) {
        int at = json.indexOf(prefix);
        int number = 0;
        for (int i = at + prefix.length(); at >= 0 && Character.isDigit(json.charAt(i)); i++) {
            number = 10 * number + json.charAt(i) - '0';
        }
        return number;
    }

    /** Returns the string after a prefix such as {@code "token":"}, which must occur at or after {@code from}. */
    static String string(String json, String prefix, int from) {
        int at = json.indexOf(prefix, from);
        if (at < 0) {
            throw new IllegalStateException("the server sent no " + prefix + " in " + json);
        }
        return json.substring(at + prefix.length(), json.indexOf('"', at + prefix.length()));
    }
}
