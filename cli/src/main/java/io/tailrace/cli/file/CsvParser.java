// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.file;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Splits text into rows of cells (RFC 4180), with the conventions of the console's export: an empty cell is null
 * unless it has quotes, and an apostrophe guards text that looks like a formula. Spaces around a cell count only inside
 * its quotes.
 */
final class CsvParser {

    private static final Pattern GUARDED = Pattern.compile("'+[=+\\-@\t\r]");

    private enum Quotes {
        NONE,
        OPEN,
        CLOSED
    }

    /** @param isLast whether the end of the text, and not a line break, has ended the row */
    record Cells(long line, List<@Nullable String> cells, boolean isLast) {

        boolean hasText(int index) {
            String cell = index < cells.size() ? cells.get(index) : null;
            return cell != null && !cell.isEmpty();
        }

        /** Returns the number of cells up to the last one with text. */
        int extent() {
            int extent = cells.size();
            while (extent > 0 && !hasText(extent - 1)) {
                extent--;
            }
            return extent;
        }
    }

    private final FileRows.Chars in;
    private final char separator;
    private final StringBuilder text = new StringBuilder();
    private Quotes quotes = Quotes.NONE;
    private int previous;
    private long line = 1;

    CsvParser(FileRows.Chars in, char separator) {
        this.in = in;
        this.separator = separator;
    }

    /** Returns the next row, or null at the end. */
    @Nullable
    Cells next() throws IOException {
        if (previous < 0) {
            return null;
        }
        long start = line;
        List<@Nullable String> cells = new ArrayList<>();
        for (int length = 0; length <= Row.MAX_CHARS; length++) {
            int before = previous;
            int c = in.read();
            previous = c;
            boolean endsLine = FileRows.endsLine(c, before);
            line += endsLine ? 1 : 0;
            if (quotes == Quotes.OPEN) {
                if (c < 0) {
                    throw Row.invalid(start, "opens a quote that is not closed");
                } else if (c == '"') {
                    quotes = Quotes.CLOSED;
                } else {
                    text.append((char) c);
                }
            } else if (c == separator || endsLine || c < 0) {
                cells.add(endCell());
                if (c != separator) {
                    return new Cells(start, cells, c < 0);
                }
            } else if (c == '"' && (quotes == Quotes.CLOSED ? before == '"' : text.isEmpty())) {
                text.append(quotes == Quotes.CLOSED ? "\"" : ""); // Two of them mean one.
                quotes = Quotes.OPEN;
            } else if (quotes == Quotes.CLOSED && !isSpace(c)) {
                throw Row.invalid(start, "has text after a closing quote; write a quote inside quotes as \"\"");
            } else if (quotes == Quotes.NONE && !(text.isEmpty() && isSpace(c))) {
                text.append((char) c);
            }
        }
        throw Row.invalid(start, "is too long");
    }

    private @Nullable String endCell() {
        int length = text.length();
        while (quotes == Quotes.NONE && length > 0 && isSpace(text.charAt(length - 1))) {
            length--;
        }
        String cell = length == 0 && quotes == Quotes.NONE
                ? null
                : text.substring(GUARDED.matcher(text).lookingAt() ? 1 : 0, length);
        text.setLength(0);
        quotes = Quotes.NONE;
        return cell;
    }

    /** LF is here for the second half of a CRLF, and the byte order mark for files that were joined. */
    private static boolean isSpace(int c) {
        return " \t\n\u00a0\ufeff".indexOf(c) >= 0;
    }
}
