// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.text;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** The lines of a file or of typed input, as bytes: {@link Utf8Input}. They end as they do for {@link java.io.BufferedReader}. */
public final class Lines {

    private static final int PORTION = 64 << 10;

    /** More than brokers take in a record, and less than memory. */
    private static final int LONGEST = 64 << 20;

    private final InputStream in;
    private final byte[] portion = new byte[PORTION];
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private int next;
    private int end;
    private long count;
    private boolean afterReturn;

    public Lines(InputStream raw) throws IOException {
        this.in = Utf8Input.of(raw);
    }

    /** The next line without its end; null if there is none. */
    public byte @Nullable [] next() throws IOException {
        line.reset();
        while (fill()) {
            int from = next;
            while (next < end && portion[next] != '\n' && portion[next] != '\r') {
                next++;
            }
            line.write(portion, from, next - from);
            if (line.size() > LONGEST) {
                throw new IOException("line " + (count + 1) + " is longer than " + (LONGEST >> 20) + " MiB");
            }
            if (next < end) {
                afterReturn = portion[next++] == '\r';
                count++;
                return line.toByteArray();
            }
        }
        return line.size() == 0 ? null : line.toByteArray();
    }

    /** Has at least one byte at {@link #next}, which is not the second half of a line's end; false at the end of the input. */
    private boolean fill() throws IOException {
        while (true) {
            if (next == end) {
                next = 0;
                end = Math.max(0, in.read(portion));
                if (end == 0) {
                    return false;
                }
            }
            if (!afterReturn || portion[next] != '\n') {
                afterReturn = false;
                return true;
            }
            afterReturn = false;
            next++;
        }
    }
}
