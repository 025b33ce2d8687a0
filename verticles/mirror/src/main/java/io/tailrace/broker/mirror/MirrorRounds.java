// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Copies topics, group offsets, ACLs and quotas in periodic rounds. It runs on the controller's node. */
final class MirrorRounds {
    static final String UNREACHABLE = "Cannot reach the source";

    private static final Logger LOG = LoggerFactory.getLogger(MirrorRounds.class);

    private final SourceCluster source;
    private final OwnCluster own;
    private final GroupCopy groups;
    private final AccessCopy access;
    private MirrorNotes notes = new MirrorNotes();
    private volatile int problemCount;

    MirrorRounds(SourceCluster source, OwnCluster own) {
        this.source = source;
        this.own = own;
        this.groups = new GroupCopy(own);
        this.access = new AccessCopy(source, own);
        notes.addProblem("The mirror has not checked the source yet");
    }

    SourceCluster source() {
        return source;
    }

    GroupCopy groups() {
        return groups;
    }

    /** Returns the notes of the last round. */
    MirrorNotes notes() {
        return notes;
    }

    /** Returns the number of problems that the last round found. Safe from any thread. */
    int problemCount() {
        return problemCount;
    }

    /** Runs one round. The future never fails. */
    Future<?> run() {
        MirrorNotes found = new MirrorNotes();
        Future<?> round = source.topics(null)
                .transform(topics -> {
                    if (topics.failed()) {
                        found.addProblem(UNREACHABLE + ": " + MirrorException.reason(topics.cause()));
                        return groups.settle();
                    }
                    return copyDefinitions(topics.result(), found)
                            .compose(copied -> found.orProblem(
                                    "Offsets of groups are not copied yet, and the mirror retries",
                                    copyGroups(topics.result(), found)))
                            .compose(copied -> storeProblems(found))
                            .compose(stored -> findLateWrites(topics.result(), found))
                            .mapEmpty();
                })
                .compose(done -> own.mark(own.marks().obsolete()));
        return found.orProblem("The mirror's last round failed", round).onSuccess(done -> publish(found));
    }

    /**
     * Stores a round's problems in the metadata, for the report of a forced switch. If a request of the round failed,
     * its list may be incomplete, and does not replace a stored one.
     */
    private Future<Void> storeProblems(MirrorNotes found) {
        List<String> named = found.namedProblems();
        boolean isComplete = named.size() == found.problems().size();
        return isComplete || own.marks().get(MirrorMarks.PROBLEMS).equals(MirrorMarks.NONE)
                ? own.mark(Map.of(MirrorMarks.PROBLEMS, String.join(" ", MirrorNotes.fit(named))))
                : Future.succeededFuture();
    }

    private void publish(MirrorNotes found) {
        List<String> before = notes.lines();
        List<String> problems = found.problems();
        notes = found;
        problemCount = problems.size();
        for (String line : found.lines()) {
            if (!before.contains(line)) {
                LOG.atLevel(problems.contains(line) ? Level.WARN : Level.INFO).log("mirror: {}", line);
            }
        }
    }

    /**
     * Copies topics with their settings, ACLs and quotas. ACLs and quotas are no longer copied once all topics are
     * switched.
     */
    Future<?> copyDefinitions(SourceTopics topics, MirrorNotes found) {
        TopicCopy copy = new TopicCopy(source, own);
        return found.orProblem("Topics are not copied", copy.run(topics, found))
                .compose(copied -> own.mark(Map.of(MirrorMarks.UNCOPIED, MirrorSteps.longList(copy.uncopied(topics)))))
                .compose(stored -> own.startTransactionCoordinators())
                .compose(started -> own.following().isEmpty() && !own.copies().isEmpty()
                        ? Future.succeededFuture()
                        : access.run(found).mapEmpty());
    }

    /**
     * Reads the source's groups that have members, or that have or had offsets in these topics. Returns none with
     * {@code --skip groups}.
     */
    Future<List<SourceGroup>> readGroups(
            SourceTopics topics, List<TopicImage> copies, boolean stable, MirrorNotes found) {
        Set<String> names = copies.stream().map(TopicImage::name).collect(Collectors.toSet());
        return names.isEmpty() || !source.settings().copies("groups")
                ? Future.succeededFuture(List.of())
                : SourceGroup.read(source, topics, names, own.marks().groups(copies), stable, found);
    }

    /**
     * Copies the offsets of the source's groups. Topics that the source has deleted are left out, so their offsets are
     * kept here.
     */
    private Future<?> copyGroups(SourceTopics topics, MirrorNotes found) {
        List<TopicImage> copies =
                own.following().stream().filter(topics::hasOriginal).toList();
        return readGroups(topics, copies, false, found)
                .compose(all -> own.offsets(own.leaders(copies), MirrorSide.Bound.END)
                        .compose(ends -> groups.run(all, copies, ends.known(), found)))
                .recover(failure -> groups.settle().transform(settled -> Future.failedFuture(failure)));
    }

    /**
     * Reports switched topics that still get records at the source. Such records come from producers that were not
     * moved, and no consumer of this cluster gets them.
     */
    private Future<?> findLateWrites(SourceTopics topics, MirrorNotes found) {
        List<TopicImage> switched = own.copies().stream()
                .filter(it -> !ImportState.follows(it) && topics.hasOriginal(it))
                .toList();
        return source.offsets(topics.leaders(switched), MirrorSide.Bound.END).onSuccess(ends -> {
            Map<String, Long> sums = MirrorSide.byTopic(ends.known());
            MirrorMarks marks = own.marks();
            switched.stream()
                    .filter(it -> sums.getOrDefault(it.name(), 0L) > marks.knownSourceEnd(it))
                    .forEach(it -> found.addProblem(
                            "The source has records that are not here, in switched topics", it.name()));
            ends.missing()
                    .keySet()
                    .forEach(it -> found.addProblem(
                            "The source cannot be checked for later records, in switched topics", it.topic()));
        });
    }
}
