// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.record;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Tells a codec that cannot load from a batch that is malformed. Snappy and zstd need native libraries, and report a
 * missing one as an {@link Error}, or as the same exception as bad input. Thread-safe.
 */
public final class Codecs {

    private static final Set<CompressionType> LOADED = ConcurrentHashMap.newKeySet();

    private Codecs() {}

    /** Loads a codec. Returns null if it works, or else a message for the client. */
    public static @Nullable String loadFailure(CompressionType type) {
        if ((type != CompressionType.SNAPPY && type != CompressionType.ZSTD) || LOADED.contains(type)) {
            return null;
        }
        try (OutputStream out = Compression.of(type)
                .build()
                .wrapForOutput(new ByteBufferOutputStream(64), RecordBatch.CURRENT_MAGIC_VALUE)) {
            out.write(0);
        } catch (VirtualMachineError e) {
            throw e;
        } catch (IOException | RuntimeException | Error e) {
            return "the broker cannot load the native library of " + type.name
                    + "; it needs a temporary directory that is writable and not mounted noexec";
        }
        LOADED.add(type);
        return null;
    }
}
