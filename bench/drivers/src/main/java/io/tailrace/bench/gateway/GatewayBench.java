// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway;

import io.tailrace.bench.Measure;
import io.tailrace.bench.Report;
import io.tailrace.bench.Target;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Runs the gateway's scenarios one after the other and prints their results. Blocks until done. */
public final class GatewayBench {

    private GatewayBench() {}

    /**
     * The scenarios to run, and the gateway to measure.
     *
     * @param http the {@code host:port} of the gateway
     * @param broker the node's Kafka listener, and its process if that is known
     * @param clients the number of WebSockets; the scenarios with binary streams use at most ten
     * @param ratePerS the records per second in the scenarios where each record has one reader
     * @param fullRatePerS the records per second in the scenario whose subscribers read nothing
     * @param lingerMs the producer's {@code linger.ms} in the scenarios where each record has one reader
     * @param seconds how long each scenario is measured, after a warm-up of a quarter of that, and at least five
     *     seconds
     * @param compress whether the WebSockets offer compression
     */
    public record Plan(
            String http,
            Target broker,
            List<String> scenarios,
            int clients,
            double ratePerS,
            double fullRatePerS,
            int lingerMs,
            int seconds,
            boolean compress,
            boolean json) {}

    /** One gateway benchmark, which runs a load and returns its measures. */
    @FunctionalInterface
    interface Scenario {
        List<Measure> run(Plan plan) throws Exception;
    }

    /** Returns the names of all scenarios, in execution order. */
    public static Set<String> names() {
        return all().keySet();
    }

    /** Returns the scenarios that run unless the user chooses some. Those of views need their own sizes. */
    public static List<String> defaults() {
        return all().entrySet().stream()
                .filter(it -> !(it.getValue() instanceof ViewTables))
                .map(Map.Entry::getKey)
                .toList();
    }

    private static Map<String, Scenario> all() {
        Map<String, Scenario> all = new LinkedHashMap<>();
        all.put("idle", new IdleConnections());
        all.put("keyed", new FanOut("keyed", FanOut.Kind.ONE_KEY_EACH));
        all.put("tokens", new FanOut("tokens", FanOut.Kind.ONE_TOKEN_EACH));
        all.put("starved", new FanOut("starved", FanOut.Kind.ONE_KEY_EACH_SOME_WITHOUT_CREDIT));
        all.put("broadcast", new FanOut("broadcast", FanOut.Kind.EVERYTHING_TO_ALL));
        all.put("filtered", new FanOut("filtered", FanOut.Kind.EVERYTHING_BY_ONE_FILTER));
        all.put("records", new FanOut("records", FanOut.Kind.STREAM_OF_RECORDS));
        all.put("batches", new FanOut("batches", FanOut.Kind.STREAM_OF_BATCHES));
        all.put("reconnect", new MassReconnect());
        all.put("silent", new SilentSubscribers());
        all.put("view", new ViewTables("view", false));
        all.put("debezium", new ViewTables("debezium", true));
        return all;
    }

    public static void run(Plan plan, PrintStream out, PrintStream err) throws Exception {
        List<Measure> found = new ArrayList<>();
        for (String name : plan.scenarios()) {
            Scenario scenario = all().get(name);
            if (scenario == null) {
                throw new IllegalArgumentException(
                        "no scenario '" + name + "'; there are " + String.join(", ", names()));
            }
            err.println(name + " …");
            List<Measure> measures = scenario.run(plan);
            found.addAll(measures);
            if (!plan.json()) {
                measures.forEach(it -> out.printf("%-44s %12s %s%n", it.name(), Report.number(it.value()), it.unit()));
            }
        }
        if (plan.json()) {
            JsonArray measures = new JsonArray();
            found.forEach(it -> measures.add(new JsonObject()
                    .put("name", it.name())
                    .put("value", it.value())
                    .put("unit", it.unit())));
            out.println(new JsonObject().put("measures", measures).encodePrettily());
        }
    }
}
