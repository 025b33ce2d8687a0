// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.regex.Pattern;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/** Compresses one response, piece by piece. It holds native memory until it is closed. */
final class Gzip implements AutoCloseable {

    private static final Pattern ACCEPTED =
            Pattern.compile("(?i)(^|,)\\s*gzip\\s*(;\\s*q=(1|0\\.0*[1-9])[0-9.]*\\s*)?(,|$)");

    private static final int BUFFER_BYTES = 8 * 1024;

    private final ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    private final FastStream stream;

    private static final class FastStream extends GZIPOutputStream {

        FastStream(ByteArrayOutputStream out) throws IOException {
            super(out, BUFFER_BYTES);
            def.setLevel(Deflater.BEST_SPEED);
        }

        void end() {
            def.end();
        }
    }

    Gzip() {
        try {
            stream = new FastStream(compressed);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    static boolean isAccepted(HttpServerRequest request) {
        return request.headers().getAll("accept-encoding").stream()
                .anyMatch(line -> ACCEPTED.matcher(line).find());
    }

    /** Returns the next bytes of the output, which may be none before the last piece. */
    Buffer compress(Buffer piece, boolean isLast) {
        try {
            stream.write(piece.getBytes());
            if (isLast) {
                stream.finish();
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        Buffer output = Buffer.buffer(compressed.toByteArray());
        compressed.reset();
        return output;
    }

    @Override
    public void close() {
        stream.end();
    }
}
