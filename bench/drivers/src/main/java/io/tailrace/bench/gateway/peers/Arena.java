// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import com.sun.management.UnixOperatingSystemMXBean;
import io.tailrace.bench.BenchRounds;
import io.tailrace.bench.Cleanup;
import io.tailrace.bench.Comparison;
import io.tailrace.bench.JitWatch;
import io.tailrace.bench.Measure;
import io.tailrace.bench.ProcessStats;
import io.tailrace.bench.servers.LocalServer;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;

/** The servers of one workload, and their results. Closing it removes the servers. */
final class Arena implements AutoCloseable {

    private static final int SPARE_FILES = 500;

    /** The load on one server in one round. */
    interface Turn {
        List<Measure> run(int side) throws Exception;
    }

    private final List<Contender> contenders;
    private final LocalServer.Place place;
    private final PrintStream err;
    private final Comparison comparison;
    private final Poller poller = new Poller();
    private final Cleanup cleanup = new Cleanup();

    Arena(List<Contender> contenders, LocalServer.Place place, PrintStream err) throws IOException {
        this.contenders = contenders;
        this.place = place;
        this.err = err;
        comparison = new Comparison(contenders.stream().map(Contender::target).toList());
        cleanup.add(poller::close);
    }

    /** Throws if this process cannot have that many sockets at once. */
    static void checkOpenFiles(int sockets) throws IOException {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                && system.getMaxFileDescriptorCount() < sockets + SPARE_FILES) {
            throw new IOException("the load needs " + (sockets + SPARE_FILES) + " open files, but the limit is "
                    + system.getMaxFileDescriptorCount() + "; raise ulimit -n, or lower --clients");
        }
    }

    int sideCount() {
        return contenders.size();
    }

    /** Starts one side's server, which runs until {@code owner} is closed. */
    Audience start(int side, PushServer.Use use, int clients, Cleanup owner) throws Exception {
        return start(side, use, 1, clients, owner);
    }

    /** Starts a cluster, which only Tailrace supports. */
    Audience start(int side, PushServer.Use use, int nodes, int clients, Cleanup owner) throws Exception {
        return new Audience(contenders.get(side), use, clients, new LocalServer(place, nodes), poller, owner);
    }

    /** Starts all servers. Connect no client before, because nothing responds to its pings while a server starts. */
    List<Audience> startAll(PushServer.Use use, int clients) throws Exception {
        List<Audience> all = new ArrayList<>();
        for (int side = 0; side < sideCount(); side++) {
            all.add(start(side, use, clients, cleanup));
        }
        return all;
    }

    /** Gives each side one turn in each round, in changing order, and keeps the measures after the warm-up. */
    void rounds(int warmUps, int rounds, Turn turn) throws Exception {
        for (int round = -warmUps; round < rounds; round++) {
            err.println(
                    round < 0
                            ? "  warm-up " + (warmUps + round + 1) + " of " + warmUps
                            : "  round " + (round + 1) + " of " + rounds);
            for (int side : BenchRounds.order(sideCount(), round)) {
                List<Measure> measures = turn.run(side);
                if (round >= 0) {
                    comparison.add(side, measures);
                }
            }
        }
    }

    /** Warms the servers up, and goes on for up to {@code maxSettling} rounds while one compiles. Keeps the measures of the first round. */
    void warmUp(String name, List<Audience> servers, int warmUps, int maxSettling, Turn turn) throws Exception {
        JitWatch compilers = new JitWatch();
        compilers.add(stats(servers));
        int done = 0;
        for (; done < warmUps || (done - warmUps < maxSettling && !compilers.isSettled()); done++) {
            err.println(
                    "  warm-up " + (done + 1) + (done < warmUps ? " of " + warmUps : ", until the compilers settle"));
            for (int side : BenchRounds.order(sideCount(), done - warmUps)) {
                List<Measure> measures = turn.run(side);
                if (done == 0) {
                    comparison.add(side, Measure.ofFirstRound(name, measures));
                }
            }
            compilers.add(stats(servers));
        }
        for (int side = 0; side < sideCount() && done > 0; side++) {
            comparison.add(
                    side,
                    List.of(
                            new Measure(name + ".warm_up.rounds", done, "count"),
                            new Measure(name + ".warm_up.jit", compilers.percent(side), "%")));
        }
    }

    private static List<ProcessStats> stats(List<Audience> servers) throws IOException {
        List<ProcessStats> all = new ArrayList<>();
        for (Audience server : servers) {
            all.add(server.stats());
        }
        return all;
    }

    Comparison comparison() {
        return comparison;
    }

    @Override
    public void close() throws IOException {
        cleanup.close();
    }
}
