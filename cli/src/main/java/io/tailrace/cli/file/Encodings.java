// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.file;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cli.wire.CommandException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.HexFormat;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Detects the encoding of a file. */
final class Encodings {

    /** Western words have fewer bytes above 127 in a row. */
    private static final int FOREIGN_RUN = 4;

    private Encodings() {}

    /**
     * A byte order mark wins over the user's choice, as in browsers.
     *
     * @param notes receives what was assumed
     */
    static Charset of(RecordReader.Input file, @Nullable Charset chosen, Set<String> notes) throws IOException {
        String hex = HexFormat.of().formatHex(file.open().readNBytes(4));
        if (hex.matches("504b0304|d0cf11..|1f8b.*")) {
            throw new CommandException("the file is a workbook or an archive; save it as CSV, or unpack it");
        }
        if (hex.matches("(efbbbf|fffe|feff).*")) {
            return hex.startsWith("ef") ? UTF_8 : hex.startsWith("ff") ? UTF_16LE : UTF_16BE;
        }
        if (chosen != null) {
            return chosen;
        }
        // Without a byte order mark, UTF-16 has a zero in every second byte of ASCII text.
        if (hex.matches("((?!00)..00){2}|(00(?!00)..){2}")) {
            return hex.startsWith("00") ? UTF_16BE : UTF_16LE;
        }
        if (!mayBeWestern(file.open()) || isUtf8(file.open())) {
            return UTF_8;
        }
        notes.add("The file is not UTF-8, and is read as Windows-1252. To change that, set the encoding.");
        return Charset.forName("windows-1252");
    }

    /**
     * Returns true if the file has bytes above 127, and they suit Windows-1252. Those of other alphabets do not, nor do
     * UTF-8's accented letters and punctuation, which a damaged or joined file has beside its invalid bytes.
     */
    private static boolean mayBeWestern(InputStream in) throws IOException {
        byte[] part = new byte[8192];
        boolean isAscii = true;
        int run = 0;
        int before = 0;
        for (int length = in.read(part); length >= 0; length = in.read(part)) {
            for (int i = 0; i < length; i++) {
                int b = part[i] & 0xff;
                run = b < 0x80 ? 0 : run + 1;
                if (run > 0 && (run == FOREIGN_RUN || isUnassigned(b) || beginsUtf8(before, b))) {
                    return false;
                }
                isAscii &= run == 0;
                before = b;
            }
        }
        return !isAscii;
    }

    private static boolean isUnassigned(int b) {
        return b == 0x81 || b == 0x8d || b == 0x8f || b == 0x90 || b == 0x9d;
    }

    private static boolean beginsUtf8(int first, int second) {
        return (first >= 0xc2 && first <= 0xc5 && second < 0xc0) || (first == 0xe2 && second <= 0x82);
    }

    private static boolean isUtf8(InputStream in) throws IOException {
        try {
            new InputStreamReader(in, UTF_8.newDecoder()).transferTo(Writer.nullWriter());
            return true;
        } catch (CharacterCodingException invalid) {
            return false;
        }
    }
}
