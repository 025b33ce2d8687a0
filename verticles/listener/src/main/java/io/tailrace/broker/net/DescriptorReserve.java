// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import com.sun.management.UnixOperatingSystemMXBean;
import io.netty.channel.Channel;
import io.netty.channel.unix.UnixChannel;
import java.lang.management.ManagementFactory;

/**
 * Rejects connections that would use the last file descriptors of the process. A node without free descriptors can neither write
 * a log nor load a class.
 *
 * <p>The system gives a new socket the lowest free number, so that number shows how many descriptors are in use.
 *
 * @param limit descriptors that the process may have; {@link Integer#MAX_VALUE} if that is unknown
 */
public record DescriptorReserve(int limit) {

    /** The reserve is the limit divided by this number. */
    private static final int SHARE = 16;

    /** Returns the reserve for this process's limit of open files. */
    public static DescriptorReserve ofThisProcess() {
        long limit = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : -1;
        return new DescriptorReserve(limit <= 0 || limit > Integer.MAX_VALUE ? Integer.MAX_VALUE : (int) limit);
    }

    /**
     * Returns true if the newly accepted {@code connection} uses a reserved descriptor. Only native transports expose
     * the number.
     */
    public boolean isTouchedBy(Channel connection) {
        return connection instanceof UnixChannel socket
                && isTouchedBy(socket.fd().intValue());
    }

    /** Returns the log text that explains a refused connection and its remedy. */
    public String reason() {
        return "the process may have " + limit
                + " open files, and nearly all are in use: raise it with ulimit -n, or LimitNOFILE of systemd";
    }

    boolean isTouchedBy(int descriptor) {
        return descriptor >= limit - limit / SHARE;
    }
}
