// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import java.util.regex.Pattern;

/**
 * A position in a stream. Its text sorts in the stream's order.
 *
 * @param logOffset the stream's next message is at this offset of the partition, or later
 * @param count the number of messages before the position, which reveals messages that were removed. The Yjs server adds
 *     1 to it if the text has no id, and still means the same position
 * @param streamId tells the stream from others that had its name, even in a deleted topic; or {@link #NO_ID}
 */
record StreamOffset(long logOffset, long count, long streamId) {

    /** The id of the streams that were created before their topic had version 2. */
    static final long NO_ID = 0;

    /** Some clients use this offset for the start of any stream. */
    static final StreamOffset ZERO = new StreamOffset(0, 0, NO_ID);

    private static final int DIGITS = 16;
    private static final int ID_START = 2 * DIGITS + 2;
    private static final Pattern FORMAT = Pattern.compile("[0-9]{16}_[0-9]{16}(_[0-9a-z]{1,12})?");

    static boolean isValid(String text) {
        return FORMAT.matcher(text).matches();
    }

    private static boolean hasId(String valid) {
        return valid.length() > ID_START;
    }

    static StreamOffset parse(String valid) {
        return new StreamOffset(
                Long.parseLong(valid, 0, DIGITS, 10),
                Long.parseLong(valid, DIGITS + 1, ID_START - 1, 10),
                hasId(valid) ? Long.parseLong(valid, ID_START, valid.length(), Character.MAX_RADIX) : NO_ID);
    }

    String text() {
        String position = padded(logOffset) + '_' + padded(count);
        return streamId == NO_ID ? position : position + '_' + Long.toString(streamId, Character.MAX_RADIX);
    }

    private static String padded(long number) {
        String digits = Long.toString(number);
        return "0".repeat(Math.max(0, DIGITS - digits.length())) + digits;
    }
}
