// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import java.util.ArrayList;
import java.util.List;

/** The host and port of a broker. */
public record Address(String host, int port) {

    private static final int KAFKA_PORT = 9092;

    /** Parses {@code host:port,host:port}. The default port is 9092. An IPv6 address with a port needs brackets. */
    public static List<Address> list(String written) {
        List<Address> addresses = new ArrayList<>();
        for (String one : written.split(",")) {
            if (!one.isBlank()) {
                addresses.add(of(one.strip()));
            }
        }
        if (addresses.isEmpty()) {
            throw new CommandException("--server names no broker; write it as localhost:9092");
        }
        return addresses;
    }

    private static Address of(String written) {
        // Accept and ignore a prefix such as PLAINTEXT://, as in Kafka's listeners.
        int scheme = written.indexOf("://");
        String text = scheme < 0 ? written : written.substring(scheme + 3);
        int colon = text.lastIndexOf(':');
        boolean hasPort = colon >= 0 && (text.indexOf(':') == colon || text.charAt(Math.max(0, colon - 1)) == ']');
        String host = hasPort ? text.substring(0, colon) : text;
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        return new Address(
                host.isEmpty() ? "localhost" : host, hasPort ? port(text.substring(colon + 1), written) : KAFKA_PORT);
    }

    private static int port(String digits, String written) {
        try {
            int port = Integer.parseInt(digits);
            if (port > 0 && port < 1 << 16) {
                return port;
            }
        } catch (NumberFormatException invalid) {
            // The exception below reports this too.
        }
        throw new CommandException(
                "'" + digits + "' in '" + written + "' is not a valid port; write the broker as localhost:9092");
    }

    @Override
    public String toString() {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
}
