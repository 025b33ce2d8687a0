// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import java.util.regex.Pattern;

/**
 * A position in a stream. Its text sorts in the stream's order.
 *
 * @param logOffset the stream's next message is at this offset of the partition, or later
 * @param count the number of messages before the position, which reveals messages that were removed
 */
record StreamOffset(long logOffset, long count) {

    /** Some clients use this offset for the start of any stream. */
    static final StreamOffset ZERO = new StreamOffset(0, 0);

    private static final int DIGITS = 16;
    private static final Pattern FORMAT = Pattern.compile("[0-9]{16}_[0-9]{16}");

    static boolean isValid(String text) {
        return FORMAT.matcher(text).matches();
    }

    static StreamOffset parse(String valid) {
        return new StreamOffset(
                Long.parseLong(valid, 0, DIGITS, 10), Long.parseLong(valid, DIGITS + 1, valid.length(), 10));
    }

    String text() {
        return padded(logOffset) + '_' + padded(count);
    }

    private static String padded(long number) {
        String digits = Long.toString(number);
        return "0".repeat(Math.max(0, DIGITS - digits.length())) + digits;
    }
}
