// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.Broker;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.memory.MemoryUse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A node that also fills the accounts of its memory plan with real arrays, as far as they admit them. It stands in for
 * loads that would take a cluster or many minutes.
 *
 * <p>The first argument names a file with lines such as {@code LOGS 100}: a use, and the percentage of its maximum. The
 * node deletes the file when it has followed it. The other arguments are those of {@code tailrace start}.
 */
public final class BallastNode {

    private static final int PIECE_BYTES = 2_048;

    private final MemoryPlan plan;
    private final Map<MemoryUse, Deque<byte[]>> pieces = new EnumMap<>(MemoryUse.class);

    private BallastNode(MemoryPlan plan) {
        this.plan = plan;
        for (MemoryUse use : MemoryUse.values()) {
            pieces.put(use, new ArrayDeque<>());
            if (use.kind() == MemoryUse.Kind.CACHE) {
                plan.account(use).onExcess(() -> shrink(use, plan.account(use).limitBytes()));
            }
        }
    }

    public static void main(String[] args) throws Exception {
        Map<String, String> config = Arrays.stream(args)
                .skip(1)
                .map(it -> it.split("=", 2))
                .filter(it -> it.length == 2)
                .collect(Collectors.toMap(it -> it[0], it -> it[1]));
        Broker broker = StartCommand.serve(BrokerConfig.of(config));
        BallastNode node = new BallastNode(broker.memory());
        Path orders = Path.of(args[0]);
        while (!broker.broken().isComplete()) {
            if (Files.exists(orders)) {
                for (String line : Files.readAllLines(orders)) {
                    String[] words = line.split(" ", 2);
                    node.resize(MemoryUse.valueOf(words[0]), Integer.parseInt(words[1]));
                }
                System.gc();
                long liveBytes = Runtime.getRuntime().totalMemory()
                        - Runtime.getRuntime().freeMemory();
                System.out.printf("planned: %d MiB; live: %d MiB%n", node.plan.usedBytes() >> 20, liveBytes >> 20);
                Files.delete(orders);
            }
            Thread.sleep(50);
        }
        System.exit(1);
    }

    private synchronized void resize(MemoryUse use, int percent) {
        MemoryAccount account = plan.account(use);
        long bytes = account.maxBytes() * percent / 100;
        shrink(use, bytes);
        while (account.usedBytes() < bytes && account.tryAdd(PIECE_BYTES)) {
            pieces.get(use).add(new byte[PIECE_BYTES]);
        }
    }

    private synchronized void shrink(MemoryUse use, long bytes) {
        while (plan.account(use).usedBytes() > bytes && pieces.get(use).poll() != null) {
            plan.account(use).add(-PIECE_BYTES);
        }
    }
}
