// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import io.tailrace.bench.BenchPage;
import io.tailrace.bench.features.Trial.Purpose;
import io.tailrace.bench.local.TailraceNode;
import io.tailrace.bench.servers.LocalServer;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Measures the selected rows on one build, and prints their table. */
public final class FeatureBench {

    /** The size of the input that shows a job's fixed costs. */
    static final int LEAST_ROWS = 2;

    /**
     * @param only names of rows, features or interfaces; empty for all rows
     * @param scale multiplies the sizes. A row whose small input is then too small to measure is only checked
     * @param rounds how often each input is measured. The report has the medians
     */
    public record Plan(
            TailraceNode build, List<String> only, double scale, int rounds, long seed, LocalServer.Place place) {
        public Plan {
            if (rounds < 1) {
                throw new IllegalArgumentException("--rounds must be at least 1, not " + rounds);
            }
        }
    }

    private record Task(Job job, int size) {}

    private final Plan plan;
    private final Site site;
    private final PrintStream err;

    /** Several rows have the same baseline, and one row's job can be another's baseline. */
    private final Map<Task, Outcome> outcomes = new HashMap<>();

    private FeatureBench(Plan plan, Site site, PrintStream err) {
        this.plan = plan;
        this.site = site;
        this.err = err;
    }

    /** Returns false if a row has failed. The other rows still run. */
    public static boolean run(Plan plan, PrintStream out, PrintStream err) throws Exception {
        List<Features.Feature> features = Features.select(plan.only());
        if (!Files.isReadable(Path.of("/proc/self/stat"))) {
            throw new IOException("this needs Linux, because it reads CPU and memory from /proc");
        }
        Map<String, String> facts = new LinkedHashMap<>(plan.place().enter());
        facts.put("build", plan.build().description());
        facts.put("rounds", Integer.toString(plan.rounds()));
        facts.put("seed", Long.toString(plan.seed()));
        out.println(BenchPage.top(List.of("Features"), facts) + "\n");
        List<FeatureTable.Line> lines = new ArrayList<>();
        try (Site site = new Site(plan.build(), plan.place(), err)) {
            FeatureBench bench = new FeatureBench(plan, site, err);
            for (Features.Feature feature : features) {
                long startNs = System.nanoTime();
                lines.add(bench.measure(feature));
                err.printf("%s in %.0f s%n", lines.getLast().markdown(), (System.nanoTime() - startNs) / 1e9);
            }
            out.println(FeatureTable.markdown(lines));
        }
        return lines.stream().noneMatch(FeatureTable.Line::isFailed);
    }

    /** A baseline runs once for all its rows, at the largest of their sizes. At a small one, it could be too quick to measure. */
    private FeatureTable.Line measure(Features.Feature feature) throws InterruptedException {
        Task own = task(feature.job(), feature.size());
        Task baseline = task(feature.baseline(), Features.largestSize(feature.baseline()));
        return new FeatureTable.Line(feature, own.size(), outcome(own), baseline.size(), outcome(baseline));
    }

    private Task task(Job job, int size) {
        return new Task(job, (int) Math.max(LEAST_ROWS, size * plan.scale()));
    }

    private Outcome outcome(Task task) throws InterruptedException {
        Outcome outcome = outcomes.get(task);
        if (outcome == null) {
            try {
                outcome = measure(task.job(), task.size());
            } catch (MissingToolException missing) {
                outcome = new Outcome.NotRun(String.valueOf(missing.getMessage()));
            } catch (InterruptedException stop) {
                throw stop;
            } catch (Exception failure) {
                err.println("the job '" + task.job().title() + "' has failed: " + failure);
                outcome = new Outcome.Failed();
            }
            outcomes.put(task, outcome);
        }
        return outcome;
    }

    private Outcome measure(Job job, int size) throws Exception {
        int smallSize = size / 10;
        if (smallSize <= LEAST_ROWS) {
            trial(job, size, Purpose.UNCOUNTED);
            return new Outcome.Checked();
        }
        trial(job, job.isCommand() ? smallSize : size, Purpose.UNCOUNTED);
        boolean isOnlyABaseline = Features.isOnlyABaseline(job);
        List<Outcome.Measured> rounds = new ArrayList<>();
        while (rounds.size() < plan.rounds()) {
            rounds.add(new Outcome.Measured(
                    trial(job, LEAST_ROWS, isOnlyABaseline ? Purpose.MEASURED : Purpose.AFTER_COLLECTION),
                    isOnlyABaseline ? Usage.NONE : trial(job, smallSize, Purpose.MEASURED),
                    trial(job, size, Purpose.MEASURED)));
        }
        return Outcome.Measured.median(rounds);
    }

    private Usage trial(Job job, int size, Purpose purpose) throws Exception {
        return Trial.run(job, site, new Input(plan.seed(), size, site.folder()), purpose);
    }
}
