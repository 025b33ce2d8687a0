// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.MirrorState;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One look at the source after another, on the controller's node: topics, groups, rules and quotas. */
final class MirrorRounds {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorRounds.class);

    private final SourceCluster source;
    private final OwnCluster own;
    private final GroupCopy groups;
    private final AccessCopy access;
    private List<String> notes = List.of("The mirror has not looked at the source yet.");

    MirrorRounds(SourceCluster source, OwnCluster own) {
        this.source = source;
        this.own = own;
        this.groups = new GroupCopy(own);
        this.access = new AccessCopy(source, own);
    }

    SourceCluster source() {
        return source;
    }

    GroupCopy groups() {
        return groups;
    }

    /** What the last round could not copy. */
    List<String> notes() {
        return notes;
    }

    /** Never fails. */
    Future<?> run() {
        MirrorNotes found = new MirrorNotes();
        Future<?> round = source.topics(null).compose(topics -> copyDefinitions(topics, found)
                .compose(copied -> found.orNote("Offsets of groups are not copied", copyGroups(topics, found)))
                .compose(copied -> findLateWrites(topics, found)));
        return found.orNote("Cannot reach the source", round).onSuccess(done -> {
            List<String> before = notes;
            notes = found.lines();
            notes.stream().filter(it -> !before.contains(it)).forEach(it -> LOG.info("mirror: {}", it));
        });
    }

    /** Topics, rules and quotas. When all topics are switched, rules and quotas are this cluster's own. */
    Future<?> copyDefinitions(SourceTopics topics, MirrorNotes found) {
        return found.orNote("Topics are not copied", new TopicCopy(source, own).run(topics, found))
                .compose(copied -> own.startTransactionCoordinators())
                .compose(copied -> own.following().isEmpty() && !own.copies().isEmpty()
                        ? Future.succeededFuture()
                        : access.run(found).mapEmpty());
    }

    /** The groups with members, or with offsets in these copies; none if the mirror skips groups. */
    Future<List<SourceGroup>> readGroups(
            SourceTopics topics, List<TopicImage> copies, boolean stable, MirrorNotes found) {
        Set<String> names = copies.stream()
                .filter(topics::hasOriginal)
                .map(TopicImage::name)
                .collect(Collectors.toSet());
        return names.isEmpty() || !source.settings().copies("groups")
                ? Future.succeededFuture(List.of())
                : SourceGroup.read(source, topics, names, stable, found);
    }

    private Future<?> copyGroups(SourceTopics topics, MirrorNotes found) {
        List<TopicImage> following = own.following();
        return readGroups(topics, following, false, found)
                .onSuccess(groups::retain)
                .compose(all -> own.offsets(own.leaders(following), MirrorSide.Bound.END)
                        .compose(ends -> groups.run(all, ends.known(), found)));
    }

    /** A producer that was forgotten at the source writes records that no consumer of this cluster gets. */
    private Future<?> findLateWrites(SourceTopics topics, MirrorNotes found) {
        List<TopicImage> switched = own.copies().stream()
                .filter(it -> !MirrorState.follows(it) && topics.hasOriginal(it))
                .toList();
        return source.offsets(topics.leaders(switched), MirrorSide.Bound.END).onSuccess(ends -> {
            Map<String, Long> sums = MirrorSide.byTopic(ends.known());
            switched.stream()
                    .filter(it -> sums.getOrDefault(it.name(), 0L)
                            > MirrorState.of(it).orElseThrow().switchedAt())
                    .forEach(
                            it -> found.add("The source has records that are not here, in switched topics", it.name()));
        });
    }
}
