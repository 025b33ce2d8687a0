// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import java.util.regex.Pattern;

/** A regular expression of a JSON Schema, with a limit for backtracking. RE2 cannot be used, because schemas contain lookaheads. */
final class BoundedPattern {

    private final Pattern pattern;

    private BoundedPattern(Pattern pattern) {
        this.pattern = pattern;
    }

    static BoundedPattern compile(String expression) {
        // For a pattern that starts with a literal, Java builds a search table in quadratic time. An empty group in
        // front of a long pattern prevents that.
        return new BoundedPattern(Pattern.compile(expression.length() > 200 ? "(?:)" + expression : expression));
    }

    /** @throws InvalidDataException if the search exceeds the limit */
    boolean matches(String text) {
        try {
            return pattern.matcher(new CountedText(text)).find();
        } catch (StackOverflowError e) {
            throw tooMuchWork();
        }
    }

    private InvalidDataException tooMuchWork() {
        return new InvalidDataException("the pattern " + JsonText.shortened(pattern.pattern())
                + " needs too many steps for a string of the record");
    }

    private final class CountedText implements CharSequence {

        private final String text;
        private long readsLeft;

        CountedText(String text) {
            this.text = text;
            this.readsLeft = 10_000 + 200L * text.length();
        }

        @Override
        public char charAt(int index) {
            if (--readsLeft < 0) {
                throw tooMuchWork();
            }
            return text.charAt(index);
        }

        @Override
        public int length() {
            return text.length();
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return text.subSequence(start, end);
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
