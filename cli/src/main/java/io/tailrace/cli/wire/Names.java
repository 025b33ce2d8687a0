// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * Resolves host names. It bypasses the JDK's search for resolver providers, which would take most of a short command's
 * run time.
 */
final class Names {

    private static final byte[] LOOPBACK_4 = {127, 0, 0, 1};
    private static final byte[] LOOPBACK_6 = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};

    private Names() {}

    static InetAddress[] resolve(String host) throws UnknownHostException {
        if (host.equalsIgnoreCase("localhost")) {
            // By RFC 6761, localhost is always the loopback address, so no lookup is needed.
            return new InetAddress[] {
                InetAddress.getByAddress(host, LOOPBACK_4), InetAddress.getByAddress(host, LOOPBACK_6)
            };
        }
        // Hide the application's class loader during the lookup. The JDK would scan all its jars for a resolver
        // provider, and they have none.
        Thread thread = Thread.currentThread();
        ClassLoader ours = thread.getContextClassLoader();
        thread.setContextClassLoader(ClassLoader.getPlatformClassLoader());
        try {
            return InetAddress.getAllByName(host);
        } finally {
            thread.setContextClassLoader(ours);
        }
    }
}
