// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import com.sun.management.UnixOperatingSystemMXBean;
import io.netty.channel.Channel;
import io.netty.channel.unix.UnixChannel;
import io.tailrace.protocol.time.SteadyClock;
import java.lang.management.ManagementFactory;
import java.util.List;

/**
 * Rejects connections that would use the last file descriptors of the process. A node without free descriptors can neither write
 * a log nor load a class.
 *
 * <p>The system gives a new socket the lowest free number, so that number shows how many descriptors are in use.
 * Connections never get the highest numbers, so these stay available for files. Thread-safe.
 */
public final class DescriptorReserve {

    /** The logs may keep four sixteenths of the limit open, and one more is for all other files. */
    private static final int RESERVED_SIXTEENTHS = 5;

    /** The status reports a refusal for this long, which exceeds the interval of its checks. */
    private static final long REPORT_MS = 10_000;

    private static final DescriptorReserve OF_THIS_PROCESS = create();

    private final int limit;
    private volatile long reportUntilMs = Long.MIN_VALUE;

    /** @param limit descriptors that the process may have; {@link Integer#MAX_VALUE} if that is unknown */
    public DescriptorReserve(int limit) {
        this.limit = limit;
    }

    /** Returns the reserve for this process's limit of open files. */
    public static DescriptorReserve ofThisProcess() {
        return OF_THIS_PROCESS;
    }

    private static DescriptorReserve create() {
        long limit = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : -1;
        return new DescriptorReserve(limit <= 0 || limit > Integer.MAX_VALUE ? Integer.MAX_VALUE : (int) limit);
    }

    /**
     * Returns true if the newly accepted {@code connection} uses a reserved descriptor, and must be closed. Only native transports expose
     * the number.
     */
    public boolean isTouchedBy(Channel connection) {
        return connection instanceof UnixChannel socket
                && isTouchedBy(socket.fd().intValue());
    }

    /** Returns the log text that explains a refused connection and its remedy. */
    public String reason() {
        return "the process may have " + limit
                + " open files, and all are in use or reserved for logs: raise it with ulimit -n, or LimitNOFILE of systemd";
    }

    boolean isTouchedBy(int descriptor) {
        boolean isTouched = descriptor >= limit - limit / 16 * RESERVED_SIXTEENTHS;
        if (isTouched) {
            reportUntilMs = SteadyClock.nowMs() + REPORT_MS;
        }
        return isTouched;
    }

    /** Returns a message for the status if a connection was refused recently. */
    public List<String> problems() {
        return SteadyClock.nowMs() < reportUntilMs ? List.of(reason()) : List.of();
    }
}
