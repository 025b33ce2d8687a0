// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.file;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.client.cli.wire.CommandException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Detects the encoding and the format of a file, and supplies its characters to the parser of that format. */
final class FileRows {

    /** The format, separator and header are detected from this many characters. */
    private static final int HEAD_CHARS = 64 << 10;

    private static final Pattern JSON = Pattern.compile("[ \t\r\n]*(\\[[ \t\r\n]*)?\\{[ \t\r\n]*\"");
    private static final Pattern LIST = Pattern.compile("[ \t\r\n]*\\[[ \t\r\n]*\\{");
    private static final Pattern AFTER_LIST = Pattern.compile("][ \t]*[\r\n][ \t\r\n]*[\\[{]");
    private static final Pattern HEADER = Pattern.compile("(?i)(^|[,;|\t]) *\"?(key|value)\"? *($|[,;|\t])");
    private static final Pattern SEPARATOR = Pattern.compile("[,;|\t]");

    private final Reader reader;
    private final char[] buffer = new char[HEAD_CHARS];
    private int at;
    private int end;
    private long line = 1;
    private int before;

    private FileRows(Reader reader) {
        this.reader = reader;
    }

    /** @param notes receives what was assumed about the file */
    static Row.Source of(InputStream in, String fileName, RecordReader.Options options, Set<String> notes)
            throws IOException {
        FileRows text = new FileRows(decode(in));
        text.fill();
        String head = new String(text.buffer, 0, text.end);
        String name = fileName.toLowerCase(Locale.ROOT);
        String format =
                options.format() != null ? options.format() : options.headerLine() != null ? "csv" : format(name, head);
        return switch (format) {
            case "csv" -> new TableRows(text::read, head, text.end == HEAD_CHARS, options.headerLine(), notes);
            case "json" -> new JsonRows(text::read, !name.matches("(?s).*\\.(jsonl|ndjson)") || isOneList(head));
            default -> text::nextLine;
        };
    }

    /** Returns true for a single list of objects, which some programs save as JSON lines. */
    private static boolean isOneList(String head) {
        return LIST.matcher(head).lookingAt() && !AFTER_LIST.matcher(head).find();
    }

    private static String format(String name, String head) {
        return switch (name.substring(Math.max(0, name.lastIndexOf('.')))) {
            case ".csv", ".tsv" -> "csv";
            case ".json", ".jsonl", ".ndjson" -> "json";
            case ".log" -> "lines";
            default -> JSON.matcher(head).lookingAt() ? "json" : isTable(head) ? "csv" : "lines";
        };
    }

    /** Prose has commas too, so only tabs or a header with "key" or "value" make a table. */
    private static boolean isTable(String head) {
        List<String> lines =
                Pattern.compile("[\r\n]+").splitAsStream(head).limit(10).toList();
        return TableRows.DECLARED.matcher(head).lookingAt()
                || lines.stream().filter(it -> it.indexOf('\t') > 0).count() > 1
                || lines.stream()
                        .anyMatch(it -> SEPARATOR.matcher(it).find()
                                && HEADER.matcher(it).find());
    }

    private static Reader decode(InputStream raw) throws IOException {
        PushbackInputStream in = new PushbackInputStream(raw, 4);
        byte[] first = in.readNBytes(4);
        String hex = HexFormat.of().formatHex(first);
        if (hex.matches("504b0304|d0cf11..|1f8b.*")) {
            throw new CommandException("the file is a workbook or an archive; save it as CSV, or unpack it");
        }
        int mark = hex.startsWith("efbbbf") ? 3 : hex.matches("(fffe|feff).*") ? 2 : 0;
        in.unread(first, mark, first.length - mark);
        // Without a byte order mark, UTF-16 has a zero in every second byte of ASCII text.
        boolean isLittle = hex.matches("fffe.*|((?!00)..00){2}");
        boolean isBig = hex.matches("feff.*|(00(?!00)..){2}");
        return new InputStreamReader(in, (isLittle ? UTF_16LE : isBig ? UTF_16BE : UTF_8).newDecoder());
    }

    private void fill() throws IOException {
        at = 0;
        end = 0;
        try {
            int read = 0;
            while (read >= 0 && end < buffer.length) {
                read = reader.read(buffer, end, buffer.length - end);
                end += Math.max(0, read);
            }
        } catch (CharacterCodingException invalid) {
            throw notText(invalid);
        }
        if (new String(buffer, 0, end).indexOf(0) >= 0) {
            throw notText(null);
        }
    }

    private static CommandException notText(@Nullable Throwable cause) {
        return new CommandException("the file is not text in UTF-8 or UTF-16; save it as UTF-8", cause);
    }

    interface Chars {
        /** Returns the next character, or -1 at the end. */
        int read() throws IOException;
    }

    private int read() throws IOException {
        if (at == end) {
            fill();
        }
        return at == end ? -1 : buffer[at++];
    }

    /** Returns true for CR and for LF, except the LF of a CRLF. */
    static boolean endsLine(int c, int before) {
        return c == '\r' || c == '\n' && before != '\r';
    }

    /** Returns the next line that is not blank. */
    private @Nullable Row nextLine() throws IOException {
        StringBuilder text = new StringBuilder();
        while (true) {
            int c = read();
            long start = line;
            line += endsLine(c, before) ? 1 : 0;
            before = c;
            if (c >= 0 && c != '\r' && c != '\n') {
                if (text.append((char) c).length() > Row.MAX_CHARS) {
                    throw Row.invalid(line, "is too long");
                }
            } else if (text.chars().anyMatch(it -> it != ' ' && it != '\t')) {
                return new Row(start, List.of(), List.of(), text.toString());
            } else if (c < 0) {
                return null;
            } else {
                text.setLength(0);
            }
        }
    }
}
