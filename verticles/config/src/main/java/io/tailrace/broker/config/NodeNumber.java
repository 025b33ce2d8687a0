// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.broker.controller.MetaProperties;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The id of a node with {@code node.id=-1}: the one in its data, else the number that its platform gave it. Kubernetes numbers
 * host names ({@code tailrace-3}). Docker numbers containers, and only its DNS server knows their names
 * ({@code demo-tailrace-4.demo_default}, {@code tailrace.3.x1y2}).
 */
final class NodeNumber {

    /** The names of this machine. */
    interface Names {

        String ofHost() throws IOException;

        /** Those that the DNS server has for this machine's addresses. */
        List<String> inDns() throws IOException;
    }

    private static final Pattern NUMBER = Pattern.compile("[-_.](\\d{1,9})(?:\\.|$)");

    /** Nodes without storage are copies of another service, with the same numbers in their names. */
    private static final int WITHOUT_STORAGE = 1_000;

    private static final long TIMEOUT_S = 20;

    private NodeNumber() {}

    /** @param stores whether the node keeps partitions */
    static OptionalInt find(List<Path> dirs, boolean stores, Names names) throws IOException {
        Optional<MetaProperties> known = MetaProperties.find(dirs);
        if (known.isPresent()) {
            return OptionalInt.of(known.get().nodeId());
        }
        OptionalInt ofHost = in(names.ofHost());
        OptionalInt number = ofHost.isPresent()
                ? ofHost
                : names.inDns().stream()
                        .map(NodeNumber::in)
                        .flatMapToInt(OptionalInt::stream)
                        .findFirst();
        return stores || number.isEmpty() ? number : OptionalInt.of(WITHOUT_STORAGE + number.getAsInt());
    }

    private static OptionalInt in(String name) {
        Matcher number = NUMBER.matcher(name);
        return number.find() ? OptionalInt.of(Integer.parseInt(number.group(1))) : OptionalInt.empty();
    }

    /** Asks the system, and the DNS server itself: in a container, the file /etc/hosts hides what that one says. */
    static final Names SYSTEM = new Names() {
        @Override
        public String ofHost() throws IOException {
            return InetAddress.getLocalHost().getHostName();
        }

        @Override
        public List<String> inDns() throws IOException {
            Vertx vertx = Vertx.vertx();
            try {
                List<String> names = new ArrayList<>();
                for (InetAddress address : InetAddress.getAllByName(ofHost())) {
                    if (address instanceof Inet4Address && !address.isLoopbackAddress()) {
                        names.add(
                                String.valueOf(await(vertx.createDnsClient().reverseLookup(address.getHostAddress()))));
                    }
                }
                return names;
            } finally {
                await(vertx.close());
            }
        }
    };

    private static @Nullable Object await(Future<?> future) throws IOException {
        try {
            return future.toCompletionStage().toCompletableFuture().get(TIMEOUT_S, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException nameless) {
            throw new IOException("the DNS server has no name for this machine (" + nameless + ")", nameless);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while asking the DNS server", stopping);
        }
    }
}
