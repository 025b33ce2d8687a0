// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the rebalancers of a cluster in simulated time. A client makes three attempts, as client.js does. */
final class RebalancerTest {

    private final Random random = new Random(1);
    private final List<Rebalancer> nodes =
            Stream.generate(Rebalancer::new).limit(21).toList();
    private final int[] moved = new int[21];
    private long nowMs;
    private int requests;
    private int moves;

    @ParameterizedTest
    @ValueSource(ints = {2, 4, 21})
    void aNewNodeGetsItsShareWithinFiveMinutesAndThenMovesEnd(int size) {
        long[] connections = new long[size];
        Arrays.fill(connections, 1, size, 2_000);
        long mean = 2_000L * (size - 1) / size;
        run(connections, 5, from -> random.nextInt(size));
        assertThat(Arrays.stream(connections)).allMatch(it -> Math.abs(it - mean) <= mean / 5);
        run(connections, 10, from -> random.nextInt(size));
        run(connections, 60, from -> random.nextInt(size));
        assertThat(requests).isZero();
    }

    @Test
    void requestsBecomeRareBehindAStickyBalancer() {
        long[] connections = {50_000, 0};
        run(connections, 120, from -> from);
        assertThat(requests).isLessThan(150);
        run(connections, 60, from -> from);
        assertThat(requests).isLessThanOrEqualTo(8);
    }

    @Test
    void nodesThatTheBalancerOmitsCauseNoChurn() {
        long[] connections = {3_000, 3_000, 0, 0, 0, 0};
        run(connections, 5, from -> random.nextInt(3));
        assertThat(Arrays.stream(connections, 0, 3)).allMatch(it -> Math.abs(it - 2_000) <= 400);
        run(connections, 600, from -> random.nextInt(3));
        assertThat(moves).isZero();
    }

    private void run(long[] connections, int minutes, IntUnaryOperator balancer) {
        requests = 0;
        moves = 0;
        for (long endMs = nowMs + minutes * 60_000L; nowMs < endMs; nowMs += 1_000) {
            for (int node = 0; node < connections.length; node++) {
                if (nodes.get(node).isDue(nowMs)) {
                    round(node, connections, balancer);
                }
            }
        }
    }

    private void round(int node, long[] connections, IntUnaryOperator balancer) {
        List<NodeLoad> peers = IntStream.range(0, connections.length)
                .filter(it -> it != node)
                .mapToObj(it -> new NodeLoad(it, NodeLoad.State.SERVING, connections[it]))
                .toList();
        Rebalancer.Round round = nodes.get(node)
                .next(connections[node], peers, moved[node], nowMs)
                .orElse(null);
        moved[node] = 0;
        for (int i = 0; round != null && i < round.clients(); i++) {
            requests++;
            IntStream.generate(() -> balancer.applyAsInt(node))
                    .limit(3)
                    .filter(to -> to != node
                            && connections[to] < round.request().below().orElseThrow())
                    .findFirst()
                    .ifPresent(to -> {
                        connections[node]--;
                        connections[to]++;
                        moved[node]++;
                        moves++;
                    });
        }
    }
}
