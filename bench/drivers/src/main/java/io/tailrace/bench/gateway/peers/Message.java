// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

/**
 * A message of the load. Its value is a JSON object of 200 bytes with the text {@code ~KEY:NUMBER:DUE;}, which a
 * subscriber finds in any server's frames without parsing them.
 *
 * @param number the count of earlier messages with this key
 * @param dueNs the {@link System#nanoTime} at which it should be published
 */
record Message(int key, int number, long dueNs) {

    static final char MARK = '~';

    private static final int BYTES = 200;

    public String json() {
        String start = "{\"text\":\"" + MARK + key + ':' + number + ':' + dueNs + ';';
        return start + "x".repeat(BYTES - start.length() - 2) + "\"}";
    }

    /** Parses the message whose {@link #MARK} is at the given index. */
    static Message parse(String text, int mark) {
        int keyEnd = text.indexOf(':', mark);
        int numberEnd = text.indexOf(':', keyEnd + 1);
        return new Message(
                Integer.parseInt(text, mark + 1, keyEnd, 10),
                Integer.parseInt(text, keyEnd + 1, numberEnd, 10),
                Long.parseLong(text, numberEnd + 1, text.indexOf(';', numberEnd), 10));
    }
}
