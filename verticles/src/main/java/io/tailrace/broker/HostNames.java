// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.vertx.core.dns.AddressResolverOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.concurrent.TimeUnit;

/**
 * Makes a node follow changes of DNS and of the hosts file within seconds, because nodes are added and move. A node has
 * two resolvers: the JDK's, which Hazelcast uses, and that of Vert.x.
 */
final class HostNames {

    /** Java's default is 30 s. Vert.x uses the TTL of DNS, which is 10 minutes in Docker, and reads the hosts file once. */
    private static final int CACHE_S = 5;

    private static final String JDK_CACHE = "networkaddress.cache.ttl";

    /** The JDK resolves names only from this file, if it is set. */
    private static final String JDK_HOSTS_FILE = "jdk.net.hosts.file";

    private HostNames() {}

    /** Limits the JDK's cache, unless the operator has set it. The JDK reads the limit once, at its first look-up. */
    static void limitJdkCache() {
        if (Security.getProperty(JDK_CACHE) == null) {
            Security.setProperty(JDK_CACHE, Integer.toString(CACHE_S));
        }
    }

    /** Returns the options of Vert.x's resolver, which reads the same hosts file as the JDK's. */
    static AddressResolverOptions resolver() {
        AddressResolverOptions options = new AddressResolverOptions()
                .setCacheMaxTimeToLive(CACHE_S)
                .setHostsRefreshPeriod(1)
                .setHostsRefreshPeriodUnit(TimeUnit.SECONDS);
        String file = System.getProperty(JDK_HOSTS_FILE);
        return file != null && Files.isRegularFile(Path.of(file)) ? options.setHostsPath(file) : options;
    }
}
