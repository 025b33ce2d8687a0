// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.processing;

import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.broker.simulation.processing.Script.Mode;
import io.tailrace.broker.simulation.processing.Script.Theme;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Runs one seed: instances join, stop, die and lose their network, until the group has committed all records. */
public final class ProcessingModel {

    private static final long MAX_MS = 900_000;

    private final Scheduler scheduler;
    private final SplittableRandom random;
    private final Script script;
    private final Contract contract;
    private final ModelBroker broker;
    private final List<ModelInstance> instances = new ArrayList<>();
    private final int[] attempts;
    private int hosts;

    private ProcessingModel(long seed, Scheduler scheduler) {
        this.scheduler = scheduler;
        random = scheduler.newRandom();
        script = new Script(seed, random);
        contract = new Contract(scheduler, script);
        broker = new ModelBroker(scheduler, script, contract);
        attempts = new int[script.inputs.size()];
        ModelSocket.connectTo(broker);
    }

    /** Returns the first broken promise followed by the log, or nothing. */
    public static List<String> run(long seed) {
        try (Scheduler scheduler = new Scheduler(seed)) {
            ProcessingModel model = new ProcessingModel(seed, scheduler);
            model.play();
            return scheduler.violations().isEmpty()
                    ? List.of()
                    : Stream.concat(
                                    Stream.of("-Dtailrace.seed=" + seed + " (" + model.script + "): "
                                            + scheduler.violations().get(0)),
                                    scheduler.logLines().stream())
                            .toList();
        }
    }

    private void play() {
        join();
        boolean isPlanned = random.nextInt(3) > 0;
        // A new owner would put healthy and blocked records into one batch, which is retried as a whole.
        int events = script.theme == Theme.BLOCKED_KEYS && script.mode == Mode.BATCHES ? 0 : random.nextInt(1, 5);
        if (script.theme == Theme.LONG_BACKLOG) {
            scheduler.runFor(10_000);
            kill(instances.remove(0));
            join();
        }
        for (int i = 0; i < events && !broker.isAllCommitted(); i++) {
            scheduler.runFor(random.nextInt(50, random.nextBoolean() ? 600 : 4_000));
            int event = random.nextInt(isPlanned ? 2 : 4);
            if (event > 0) {
                remove(instances.remove(random.nextInt(instances.size())), event);
            }
            if (event == 0 || instances.isEmpty()) {
                join();
            }
        }
        while (!broker.isAllCommitted() && scheduler.violations().isEmpty()) {
            scheduler.runFor(1_000);
            if (scheduler.nowMs() > MAX_MS) {
                scheduler.violation("STUCK: "
                        + script.inputs.stream()
                                .filter(input -> !contract.isFinished(input))
                                .min(Comparator.comparing(input -> !script.isHealthy(input))));
            }
        }
        contract.checkFinalState();
    }

    private void join() {
        scheduler.log("instance " + ++hosts + " starts");
        instances.add(new ModelInstance(scheduler, script, contract, hosts, attempts));
    }

    private void remove(ModelInstance instance, int event) {
        if (event == 1) {
            scheduler.log("instance " + instance.host + " stops");
            instance.stop();
        } else if (event == 3
                && (script.mode == Mode.RECORDS || script.mode == Mode.BATCHES)
                && (script.theme == Theme.BLOCKED_KEYS || script.theme == Theme.LARGE_RECORDS)) {
            // Only with short calls and without dead letters: what is in flight when a session expires may still land.
            scheduler.log("instance " + instance.host + " is isolated");
            contract.disconnected(instance.host);
            broker.isolated.add(instance.host);
            scheduler.afterMs(random.nextInt(5_000, 90_000), () -> broker.isolated.remove(instance.host));
        } else {
            kill(instance);
        }
    }

    private void kill(ModelInstance instance) {
        scheduler.log("instance " + instance.host + " is killed");
        instance.kill();
    }
}
