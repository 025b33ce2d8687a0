// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import java.util.List;

/** The values of {@code ssl.engine} that this platform supports, as a source of test parameters. */
public final class TlsEngines {
    /** The name for {@code @MethodSource}. */
    public static final String ALL = "io.tailrace.support.TlsEngines#all";

    private TlsEngines() {}

    public static List<String> all() {
        return "Linux".equals(System.getProperty("os.name")) ? List.of("NATIVE", "JVM") : List.of("JVM");
    }

    /** Returns the engines in turn, so that a cluster has both. */
    public static String ofNode(int nodeId) {
        return all().get((nodeId - 1) % all().size());
    }
}
