// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions.sync;

import java.io.FileDescriptor;
import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The system calls behind {@link FileSystemSync}, {@code FollowerPages} and {@code PageLoader}. They need {@code java.lang.foreign}, which
 * is in Java 22. The project compiles for Java 21, so this class links them by reflection. Thread-safe.
 */
public final class LinuxCalls implements FileSystemSync.Kernel {

    private static final Logger LOG = LoggerFactory.getLogger(LinuxCalls.class);

    private static final int SYNC_FILE_RANGE_WAIT_BEFORE = 1;
    private static final int POSIX_FADV_WILLNEED = 3;
    private static final int POSIX_FADV_DONTNEED = 4;

    /** How much of {@code /proc/meminfo} is read. The "Dirty:" line is within this prefix. */
    private static final int MEMINFO_BYTES = 1024;

    private final MethodHandle descriptor;
    private final MethodHandle syncfs;
    private final MethodHandle syncFileRange;
    private final MethodHandle advise;
    private final FileChannel meminfo;

    /**
     * A lazy holder for the native functions. Linking them takes a moment, so the first use starts that on another
     * thread.
     */
    private static final class Linked {
        static final CompletableFuture<Optional<LinuxCalls>> CALLS = CompletableFuture.supplyAsync(LinuxCalls::link);
    }

    private LinuxCalls() throws ReflectiveOperationException, IOException {
        Field field = Class.forName("sun.nio.ch.FileChannelImpl").getDeclaredField("fd");
        Method number = Class.forName("sun.nio.ch.IOUtil").getDeclaredMethod("fdVal", FileDescriptor.class);
        field.setAccessible(true);
        number.setAccessible(true);
        MethodHandles.Lookup lookup = MethodHandles.lookup();
        descriptor = MethodHandles.filterReturnValue(lookup.unreflectGetter(field), lookup.unreflect(number));
        MethodHandle segment = lookup.unreflect(foreign("MemorySegment").getMethod("ofBuffer", Buffer.class));
        syncfs = MethodHandles.filterArguments(function("syncfs", true, "JAVA_INT"), 0, segment);
        syncFileRange = function("sync_file_range", false, "JAVA_INT", "JAVA_LONG", "JAVA_LONG", "JAVA_INT");
        advise = function("posix_fadvise", false, "JAVA_INT", "JAVA_LONG", "JAVA_LONG", "JAVA_INT");
        meminfo = FileChannel.open(Path.of("/proc/meminfo"));
    }

    /**
     * Returns the instance that makes the system calls, or empty if the native functions are not linked yet or not
     * available on this platform.
     */
    static Optional<LinuxCalls> get() {
        return Linked.CALLS.getNow(Optional.empty());
    }

    /**
     * Asks the kernel to evict a range of a file from the page cache. Does nothing if the native functions are not
     * available.
     */
    public static void releasePages(FileChannel file, long position, long bytes) {
        get().ifPresent(linux -> linux.release(file, position, bytes));
    }

    /**
     * Asks the kernel to start reading a range of a file into the page cache. Does nothing if the native functions are
     * not available.
     */
    public static void readPages(FileChannel file, long position, long bytes) {
        get().ifPresent(linux -> linux.advise(file, position, bytes, POSIX_FADV_WILLNEED));
    }

    public static Optional<LinuxCalls> link() {
        if (!isSupported()) {
            return Optional.empty();
        }
        try {
            return Optional.of(new LinuxCalls());
        } catch (ReflectiveOperationException | IOException | RuntimeException e) {
            LOG.debug("syncfs is not available, so the node syncs each file", e);
            return Optional.empty();
        }
    }

    public static boolean isSupported() {
        return Runtime.version().feature() >= 22
                && System.getProperty("os.arch").endsWith("64")
                && reportsErrors(System.getProperty("os.name"), System.getProperty("os.version"));
    }

    /**
     * Returns true if {@code syncfs} reports errors reliably. Before Linux 5.17, it can return success although the
     * file system failed to commit.
     */
    static boolean reportsErrors(String system, String version) {
        String[] parts = version.split("\\D", -1);
        return system.equals("Linux")
                && version.matches("\\d{1,4}\\.\\d{1,4}(\\D.*)?")
                && Integer.parseInt(parts[0]) * 10_000 + Integer.parseInt(parts[1]) >= 5 * 10_000 + 17;
    }

    @Override
    public String type(Path directory) throws IOException {
        return Files.getFileStore(directory).type();
    }

    @Override
    public boolean contains(Path directory, FileChannel file) throws IOException {
        Path open = Path.of("/proc/self/fd/" + number(file));
        return Files.getAttribute(open, "unix:dev").equals(Files.getAttribute(directory, "unix:dev"));
    }

    @Override
    public long dirtyBytes() throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(MEMINFO_BYTES);
        meminfo.read(bytes, 0);
        String text = new String(bytes.array(), 0, bytes.position(), StandardCharsets.ISO_8859_1);
        int start = text.indexOf("\nDirty:");
        int end = text.indexOf(" kB", start);
        if (start < 0 || end < 0) {
            return Long.MAX_VALUE;
        }
        return Long.parseLong(text.substring(start + "\nDirty:".length(), end).trim()) << 10;
    }

    @Override
    public int syncFileSystem(FileChannel file) {
        try {
            // The native call writes its "captured call state" into this buffer. On Linux, that state consists only of
            // errno.
            ByteBuffer state = ByteBuffer.allocateDirect(Integer.BYTES).order(ByteOrder.nativeOrder());
            return (int) syncfs.invokeExact((Buffer) state, number(file)) == 0 ? 0 : state.getInt(0);
        } catch (Throwable e) {
            throw new IllegalStateException("cannot call syncfs", e);
        }
    }

    @Override
    public boolean wasWritten(FileChannel file) {
        try {
            return (int) syncFileRange.invokeExact(number(file), 0L, 0L, SYNC_FILE_RANGE_WAIT_BEFORE) == 0;
        } catch (Throwable e) {
            throw new IllegalStateException("cannot call sync_file_range", e);
        }
    }

    public void release(FileChannel file, long position, long bytes) {
        advise(file, position, bytes, POSIX_FADV_DONTNEED);
    }

    private void advise(FileChannel file, long position, long bytes, int advice) {
        int error;
        try {
            error = (int) advise.invokeExact(number(file), position, bytes, advice);
        } catch (Throwable e) {
            throw new IllegalStateException("cannot call posix_fadvise", e);
        }
        if (error != 0) {
            LOG.debug("posix_fadvise returned {} for the advice {}", error, advice);
        }
    }

    private int number(FileChannel file) {
        try {
            return (int) descriptor.invoke(file);
        } catch (Throwable e) {
            throw new IllegalStateException("cannot read the descriptor of " + file, e);
        }
    }

    /**
     * Links a function of the C library that returns an int.
     *
     * @param capturesErrno whether the handle takes a segment for the errno as its first argument
     * @param parameters names of constants in {@code ValueLayout}
     */
    private static MethodHandle function(String name, boolean capturesErrno, String... parameters)
            throws ReflectiveOperationException {
        Object linker = foreign("Linker").getMethod("nativeLinker").invoke(null);
        Object library = foreign("Linker").getMethod("defaultLookup").invoke(linker);
        Object found = foreign("SymbolLookup").getMethod("find", String.class).invoke(library, name);
        Object layouts = Array.newInstance(foreign("MemoryLayout"), parameters.length);
        for (int i = 0; i < parameters.length; i++) {
            Array.set(layouts, i, layout(parameters[i]));
        }
        Object signature = foreign("FunctionDescriptor")
                .getMethod("of", foreign("MemoryLayout"), layouts.getClass())
                .invoke(null, layout("JAVA_INT"), layouts);
        Object options = Array.newInstance(foreign("Linker$Option"), capturesErrno ? 1 : 0);
        if (capturesErrno) {
            Method capture = foreign("Linker$Option").getMethod("captureCallState", String[].class);
            Array.set(options, 0, capture.invoke(null, (Object) new String[] {"errno"}));
        }
        return (MethodHandle) foreign("Linker")
                .getMethod(
                        "downcallHandle", foreign("MemorySegment"), foreign("FunctionDescriptor"), options.getClass())
                .invoke(linker, ((Optional<?>) found).orElseThrow(), signature, options);
    }

    private static Object layout(String name) throws ReflectiveOperationException {
        return foreign("ValueLayout").getField(name).get(null);
    }

    private static Class<?> foreign(String name) throws ClassNotFoundException {
        return Class.forName("java.lang.foreign." + name);
    }
}
