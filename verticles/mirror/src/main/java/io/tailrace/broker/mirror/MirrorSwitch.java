// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.broker.mirror.MirrorSide.Bound;
import io.tailrace.cluster.metadata.MirrorChange;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * One switch: the copies of some topics become the originals.
 *
 * <p>Kafka has no read-only mode, so the operator cuts the clients off, and the switch checks that nothing moves. All steps but the last can be repeated. The
 * last one is a change of the metadata, so a switch that fails leaves the topics following.
 */
final class MirrorSwitch {
    /** The source's ends and the groups' offsets at one moment. */
    private record Sample(Map<TopicPartition, Long> ends, List<SourceGroup> groups) {}

    /** For the leaders here to learn of the switch. */
    private static final long TAKE_OVER_MS = 5_000;

    private static final long MEMBERS_MS = 3_000;

    private final Vertx vertx;
    private final OwnCluster own;
    private final List<TopicImage> copies;
    private final Set<String> names;
    private final long deadlineMs;
    private final MirrorNotes notes = new MirrorNotes();

    /** @param deadlineMs no topic is switched later, because the command does not wait any longer */
    MirrorSwitch(Vertx vertx, OwnCluster own, List<TopicImage> copies, long deadlineMs) {
        this.vertx = vertx;
        this.own = own;
        this.copies = copies;
        this.names = copies.stream().map(TopicImage::name).collect(Collectors.toSet());
        this.deadlineMs = deadlineMs;
    }

    /** Returns the report. */
    Future<List<String>> run(MirrorRounds mirror, long quietMs) {
        SourceCluster source = mirror.source();
        return watch(mirror, quietMs)
                .compose(obstacles -> obstacles.isEmpty()
                        ? Future.succeededFuture()
                        : Future.failedFuture(new MirrorException(String.join(" ", obstacles))))
                .compose(quiet -> withTopics(source, topics -> endTransactions(source, topics)))
                .compose(ended -> withTopics(source, topics -> stableEnds(source, topics)))
                .compose(ends -> patiently(() -> awaitCopies(ends))
                        .compose(copied -> withTopics(source, topics -> copyGroups(mirror, topics, ends)))
                        .compose(groups -> withTopics(source, topics -> unchanged(source, topics, ends))
                                .compose(epoch -> takeOver(ends, epoch))
                                .compose(done -> copyMembers(source, groups))
                                .map(done -> report("Switched " + subject() + " with the offsets of "
                                        + MirrorSteps.count(
                                                groups.stream()
                                                        .filter(SourceGroup::hasOffsets)
                                                        .count(),
                                                "group")
                                        + ". Producers can write here now."))));
    }

    /** Returns what {@link #run} would do, and what stands in its way. */
    Future<List<String>> rehearse(MirrorRounds mirror, long quietMs) {
        SourceCluster source = mirror.source();
        return watch(mirror, quietMs).compose(obstacles -> withTopics(
                        source, topics -> OpenTransactions.find(source, topics.brokers(), names)
                                .onSuccess(open -> open.forEach(it -> notes.add(
                                        "It would abort the open transactions of",
                                        it.state().transactionalId())))
                                .compose(open -> sample(mirror, topics)))
                .compose(sample -> own.offsets(own.leaders(copies), Bound.END).map(here -> {
                    long lag = sample.ends().entrySet().stream()
                            .mapToLong(it ->
                                    Math.max(0, it.getValue() - here.known().getOrDefault(it.getKey(), 0L)))
                            .sum();
                    obstacles.forEach(it -> notes.add("It would fail now. " + it));
                    noteMembers(sample.groups());
                    mirror.notes().forEach(notes::add);
                    return report("The switch would take over " + subject() + " with the offsets of "
                            + MirrorSteps.count(sample.groups().size(), "group") + ". " + "Left to copy: "
                            + MirrorSteps.count(lag, "record") + ".");
                })));
    }

    /** Switches with what is copied, without the source. Returns the report. */
    Future<List<String>> force(boolean isDryRun) {
        if (isDryRun) {
            return Future.succeededFuture(report("The switch would take over " + subject()
                    + " as far as they are copied, and abort their open transactions."));
        }
        return patiently(() -> own.offsets(own.leaders(copies), Bound.END).map(MirrorSide.Offsets::all))
                .compose(ends -> takeOver(ends, -1))
                .compose(switched -> notes.orNote(
                        "Abort the remaining transactions with kafka-transactions.sh",
                        MirrorSteps.patiently(
                                vertx,
                                deadlineMs + TAKE_OVER_MS,
                                () -> MirrorSteps.each(
                                        own.leaders(copies).entrySet(),
                                        it -> OpenTransactions.abortHere(
                                                own, it.getKey(), it.getValue().node())))))
                .map(aborted -> report("Switched " + subject()
                        + " without the source. Records and offsets that were not copied are missing."));
    }

    /** Returns what has moved at the source during the quiet time. Settings, rules and quotas are copied meanwhile. */
    private Future<List<String>> watch(MirrorRounds mirror, long quietMs) {
        Map<String, String> problems = new HashMap<>();
        return withTopics(mirror.source(), topics -> sample(mirror, topics).compose(first -> Future.all(
                                vertx.timer(quietMs),
                                mirror.copyDefinitions(topics, new MirrorNotes()),
                                new MirrorStatus(own).askNodes(problems))
                        .map(first)))
                .compose(first -> withTopics(mirror.source(), topics -> sample(mirror, topics))
                        .map(second -> Stream.concat(movement(first, second).stream(), incomplete(problems))
                                .toList()));
    }

    /** Other problems of a copy may pass while the switch waits. */
    private Stream<String> incomplete(Map<String, String> problems) {
        List<String> topics = names.stream()
                .filter(it -> CopiedPartition.MISSED_TOMBSTONES.equals(problems.get(it)))
                .toList();
        return topics.isEmpty()
                ? Stream.empty()
                : Stream.of(MirrorSteps.some(topics) + ": " + CopiedPartition.MISSED_TOMBSTONES);
    }

    private Future<Sample> sample(MirrorRounds mirror, SourceTopics topics) {
        return ends(mirror.source(), topics, Bound.END).compose(ends -> mirror.readGroups(topics, copies, false, notes)
                .map(groups -> new Sample(
                        ends, groups.stream().filter(SourceGroup::hasOffsets).toList())));
    }

    private static List<String> movement(Sample first, Sample second) {
        Set<String> written = differing(second.ends(), first.ends());
        Map<String, Object> before = first.groups().stream()
                .collect(Collectors.toMap(SourceGroup::id, SourceGroup::offsets, (one, again) -> one));
        List<String> reading = second.groups().stream()
                .filter(it -> !it.offsets().equals(before.get(it.id())))
                .map(SourceGroup::id)
                .toList();
        List<String> obstacles = new ArrayList<>();
        if (!written.isEmpty()) {
            obstacles.add("Producers still write at the source; stop them first: " + MirrorSteps.some(written) + ".");
        }
        if (!reading.isEmpty()) {
            obstacles.add("Groups still commit at the source; stop them first: " + MirrorSteps.some(reading) + ".");
        }
        return obstacles;
    }

    /** The topics in which {@code actual} lacks an offset of {@code expected}. */
    private static Set<String> differing(Map<TopicPartition, Long> expected, Map<TopicPartition, Long> actual) {
        return expected.entrySet().stream()
                .filter(it -> !it.getValue().equals(actual.get(it.getKey())))
                .map(it -> it.getKey().topic())
                .collect(Collectors.toSet());
    }

    private Future<Void> endTransactions(SourceCluster source, SourceTopics topics) {
        return OpenTransactions.find(source, topics.brokers(), names)
                .compose(open -> open.isEmpty()
                        ? Future.succeededFuture()
                        : MirrorSteps.each(
                                        open.stream()
                                                .filter(OpenTransactions.Unfinished::isOngoing)
                                                .toList(),
                                        it -> OpenTransactions.abortAtSource(source, it)
                                                .onSuccess(aborted -> notes.add(
                                                        "Aborted the open transactions of",
                                                        it.state().transactionalId())))
                                .compose(asked -> Future.failedFuture(
                                        MirrorException.passing("The source does not end its open transactions."))));
    }

    private Future<Map<TopicPartition, Long>> stableEnds(SourceCluster source, SourceTopics topics) {
        return ends(source, topics, Bound.END)
                .compose(ends -> ends(source, topics, Bound.STABLE_END).map(stable -> {
                    require(
                            differing(ends, stable),
                            "Transactions are open at the source, and the mirror cannot end them; wait until they time out");
                    return ends;
                }));
    }

    /** The stable end is below the high watermark, so every replica in sync has all records and markers. */
    private Future<?> awaitCopies(Map<TopicPartition, Long> ends) {
        return own.offsets(own.leaders(copies), Bound.STABLE_END).map(here -> {
            require(differing(ends, here.known()), "The copies are not complete; see tailrace mirror status");
            return here;
        });
    }

    private Future<List<SourceGroup>> copyGroups(
            MirrorRounds mirror, SourceTopics topics, Map<TopicPartition, Long> ends) {
        return mirror.readGroups(topics, copies, true, notes)
                .compose(groups -> mirror.groups().run(groups, ends, notes).map(groups));
    }

    /** The topics are switched, so a failure is only a note. */
    private Future<?> copyMembers(SourceCluster source, List<SourceGroup> groups) {
        MemberCopy members = new MemberCopy(source, own, names, notes);
        Future<?> copied =
                MirrorSteps.each(groups.stream().filter(SourceGroup::hasMembers).toList(), members::run);
        return notes.orNote("Not all members of groups are copied", copied.timeout(MEMBERS_MS, TimeUnit.MILLISECONDS));
    }

    /** Members that are cut off stay until their sessions end, so they are no obstacle. */
    private void noteMembers(List<SourceGroup> groups) {
        groups.stream()
                .filter(SourceGroup::hasMembers)
                .forEach(it ->
                        notes.add("The source still lists members, which must move here, of the groups", it.id()));
    }

    /** Returns the source's highest leader epoch. */
    private Future<Integer> unchanged(SourceCluster source, SourceTopics topics, Map<TopicPartition, Long> ends) {
        return ends(source, topics, Bound.END).map(now -> {
            if (!now.equals(ends)) {
                throw new MirrorException("Producers still write at the source; stop them first: "
                        + MirrorSteps.some(differing(now, ends)) + ".");
            }
            return topics.leaders(copies).values().stream()
                    .mapToInt(MirrorSide.Leader::epoch)
                    .max()
                    .orElse(-1);
        });
    }

    private Future<?> takeOver(Map<TopicPartition, Long> ends, int sourceEpoch) {
        if (System.currentTimeMillis() > deadlineMs) {
            return Future.failedFuture(new MirrorException("The switch took too long; run it again."));
        }
        Map<String, Long> sums = MirrorSide.byTopic(ends);
        return own.change(new MirrorChange.Switch(copies.stream()
                        .map(it ->
                                new MirrorChange.SwitchedTopic(it.id(), sums.getOrDefault(it.name(), 0L), sourceEpoch))
                        .toList()))
                .compose(switched -> notes.orNote(
                        "Not all leaders have begun their new epoch yet",
                        MirrorSteps.patiently(vertx, System.currentTimeMillis() + TAKE_OVER_MS, () -> own.offsets(
                                        own.leaders(copies), Bound.END)
                                .map(MirrorSide.Offsets::all))));
    }

    private Future<Map<TopicPartition, Long>> ends(SourceCluster source, SourceTopics topics, Bound bound) {
        return source.offsets(topics.leaders(copies), bound).map(MirrorSide.Offsets::all);
    }

    private static void require(Set<String> obstacles, String sentence) {
        if (!obstacles.isEmpty()) {
            throw MirrorException.passing(sentence + ": " + MirrorSteps.some(obstacles) + ".");
        }
    }

    /** Each attempt has fresh metadata. A source that does not respond ends the switch at once. */
    private <T> Future<T> withTopics(SourceCluster source, Function<SourceTopics, Future<T>> step) {
        return patiently(() -> source.topics(null)
                .recover(failure -> Future.failedFuture(new MirrorException("Cannot reach the source ("
                        + MirrorException.reason(failure) + "). If it is lost for good, add --force.")))
                .compose(step));
    }

    private <T> Future<T> patiently(Supplier<Future<T>> step) {
        return MirrorSteps.patiently(vertx, deadlineMs, step);
    }

    private String subject() {
        return MirrorSteps.count(names.size(), "topic") + " (" + MirrorSteps.some(names) + ")";
    }

    private List<String> report(String first) {
        return Stream.concat(Stream.of(first), notes.lines().stream()).toList();
    }
}
