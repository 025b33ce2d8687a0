// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ListenerAddress;
import io.tailrace.broker.config.SecurityConfig;
import io.tailrace.broker.peer.PeerAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks the environment before the node starts, so that the operator gets one clear line instead of a stack trace.
 *
 * <p>These checks do not replace the real ones: a port can still be taken a moment later, and the listener then reports
 * that.
 */
final class Preflight {

    /** The minimum limit of open files. With less, a few clients and topics exhaust the file descriptors. */
    static final long MIN_DESCRIPTORS = 4_096;
    /** Enough for trying Tailrace out; thousands of partitions and connections need 65,536. */
    static final long RECOMMENDED_DESCRIPTORS = 10_000;

    private static final Path LIMITS = Path.of("/proc/self/limits");

    private Preflight() {}

    /**
     * Runs all checks.
     *
     * @return warnings for the operator, one line each
     * @throws RefusedException if the node could not work
     */
    static List<String> check(BrokerConfig config) {
        List<String> warnings = new ArrayList<>(config.warnings());
        ZooKeeperCheck.check(config).ifPresent(warnings::add);
        warnings.addAll(new Ports(config).check());
        openFiles(LIMITS).ifPresent(limit -> descriptors(limit, warnings));
        writable("log.dirs", config.storage().dirs());
        writable("metadata.log.dir", List.of(config.metadata().dir()));
        for (ListenerAddress address : config.listeners().bound()) {
            bindable(address);
            if (!address.loopback()) {
                exposure(address, config.security()).ifPresent(warnings::add);
            }
        }
        config.cluster().listener().ifPresent(Preflight::clusterPorts);
        return warnings;
    }

    /** Returns a warning if a listener that other machines can reach lacks ACLs or encryption. */
    static Optional<String> exposure(ListenerAddress address, SecurityConfig security) {
        String reachable = "listener " + address + " is reachable from outside this machine, ";
        boolean authenticates = security.requiresLogin(address);
        if (security.acls().isEmpty()) {
            return Optional.of(
                    reachable
                            + (authenticates
                                    ? "without rules of access: any client with a password or certificate can read, write and"
                                            + " delete everything"
                                    : "without access control: any client that reaches it can read, write and delete everything"));
        }
        return address.isEncrypted()
                ? Optional.empty()
                : Optional.of(
                        reachable + "without encryption: an attacker on the network can read and change what is sent");
    }

    static void descriptors(long limit, List<String> warnings) {
        if (limit < MIN_DESCRIPTORS) {
            throw new RefusedException("the limit of open files is " + limit + "; a broker needs " + MIN_DESCRIPTORS
                    + " or more, better 65536. Raise it with ulimit -n, or LimitNOFILE of systemd");
        }
        if (limit < RECOMMENDED_DESCRIPTORS) {
            warnings.add("the limit of open files is " + limit + ": some thousand connections and partitions reach it."
                    + " Raise it with ulimit -n, or LimitNOFILE of systemd");
        }
    }

    /**
     * Returns the soft limit of open files, which the JVM has raised to the hard limit. Returns empty if it is unknown
     * or unlimited.
     */
    static OptionalLong openFiles(Path limits) {
        if (!Files.isReadable(limits)) {
            return OptionalLong.empty();
        }
        try (Stream<String> lines = Files.lines(limits)) {
            return lines.filter(line -> line.startsWith("Max open files"))
                    .map(line ->
                            line.substring("Max open files".length()).strip().split("\\s+")[0])
                    .filter(limit -> limit.chars().allMatch(Character::isDigit))
                    .mapToLong(Long::parseLong)
                    .findFirst();
        } catch (IOException unreadable) {
            return OptionalLong.empty(); // not worth refusing a start
        }
    }

    /** Requires at least one writable directory. The others may be offline. */
    static void writable(String key, List<Path> dirs) {
        if (dirs.stream().noneMatch(Preflight::isWritable)) {
            throw new RefusedException(
                    key + ": the user " + user(System.getProperty("user.name")) + " may not write to "
                            + dirs.stream().map(Path::toString).collect(Collectors.joining(", "))
                            + ". Change its owner, or choose another directory: --override " + key + "=DIR");
        }
    }

    /** The JVM names a user without an entry in /etc/passwd "?", so this returns the numeric id for it. */
    static String user(String name) {
        try {
            return name.equals("?") ? String.valueOf(Files.getAttribute(LIMITS, "unix:uid")) : name;
        } catch (IOException | UnsupportedOperationException notLinux) {
            return name;
        }
    }

    /** Checks the directory or, if it does not exist yet, its nearest existing parent. */
    private static boolean isWritable(Path dir) {
        Path there = dir.toAbsolutePath();
        while (there != null && !Files.exists(there)) {
            there = there.getParent();
        }
        return there != null && Files.isDirectory(there) && Files.isWritable(there);
    }

    static void bindable(ListenerAddress address) {
        if (address.port() == 0) {
            return;
        }
        try {
            bind(address.host(), address.port());
        } catch (UnknownHostException unknown) {
            throw new RefusedException("listeners: " + address + " names a host that cannot be resolved");
        } catch (IOException taken) {
            throw new RefusedException("listeners: cannot listen on " + address + ": " + taken.getMessage()
                    + ". Is a broker running there? For another port: --override listeners=" + address.name() + "://"
                    + address.host() + ":PORT");
        }
    }

    /** Checks all three cluster ports now, because one of them is bound only after the node has started serving. */
    static void clusterPorts(PeerAddress listener) {
        for (int port : List.of(listener.port(), listener.membershipPort(), listener.busPort())) {
            try {
                bind(listener.host(), port);
            } catch (UnknownHostException unknown) {
                throw new RefusedException("cluster.listener: " + listener + " names a host that cannot be resolved");
            } catch (IOException taken) {
                throw new RefusedException("cluster.listener: cannot listen on port " + port + " of " + listener.host()
                        + ": " + taken.getMessage() + ". cluster.listener and the two ports after it must be free");
            }
        }
    }

    private static void bind(String host, int port) throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(
                    host.isEmpty()
                            ? new InetSocketAddress(port)
                            : new InetSocketAddress(InetAddress.getByName(host), port));
        }
    }
}
