// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway;

import io.tailrace.bench.Clients;
import io.tailrace.bench.Measure;
import io.tailrace.bench.ProcessStats;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Disconnects all clients at once while records keep arriving. They reconnect with their resume tokens, and must get
 * each record exactly once.
 */
final class MassReconnect implements GatewayBench.Scenario {

    private static final int PARTITIONS = 4;
    private static final long UNLIMITED_CREDIT = 1L << 40;
    private static final long MAX_LATENCY_NS = 600_000_000_000L;

    @Override
    public List<Measure> run(GatewayBench.Plan plan) throws Exception {
        String topic = Clients.createTopic(plan.broker(), PARTITIONS, Map.of());
        try (Fleet fleet = new Fleet(plan.http(), plan.clients(), plan.compress())) {
            fleet.open(plan.clients(), new Client.Request(topic, true, UNLIMITED_CREDIT, true), ns -> {});
            try (Load load = new Load(
                    plan.broker().bootstrap(),
                    topic,
                    new Load.Shape(512, plan.clients(), plan.ratePerS(), plan.lingerMs()))) {
                Thread.sleep(plan.seconds() * 500L);
                Histogram back = new ConcurrentHistogram(MAX_LATENCY_NS, 3);
                Optional<ProcessStats> before = plan.broker().stats();
                fleet.clients().forEach(Client::cut);
                long startNs = System.nanoTime();
                fleet.connect(fleet.clients(), back::recordValue);
                Thread.sleep(plan.seconds() * 500L);
                long sent = load.finish();
                Check.complete(fleet, plan.clients(), plan.clients(), sent);
                double wholeS = (System.nanoTime() - startNs) / 1e9;

                List<Measure> found = new ArrayList<>();
                found.add(new Measure("reconnect.clients", plan.clients(), "count"));
                found.addAll(Latency.measures("reconnect.open", back));
                found.add(new Measure("reconnect.whole", wholeS, "s"));
                before.ifPresent(it -> found.add(new Measure(
                        "reconnect.cpu", plan.broker().stats().orElseThrow().cpuS() - it.cpuS(), "s")));
                return found;
            }
        } finally {
            Clients.deleteTopic(plan.broker(), topic);
        }
    }
}
