// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the data that would be missing here after a forced switch. It asks the source if that still responds, and
 * otherwise relies on the state stored in {@link MirrorMarks}.
 *
 * @param source empty if the mirror is stopped
 * @param copies the topics to switch
 */
record LeftBehind(OwnCluster own, Optional<SourceCluster> source, List<TopicImage> copies) {

    private static final long SOURCE_TIMEOUT_MS = 3_000;

    /**
     * Returns a sentence for each kind of missing data. Fails with a retriable error while a local partition has no
     * leader.
     *
     * @param isForAll false if the operator has named the topics, and so expects other data to stay
     */
    Future<List<String>> find(boolean isForAll) {
        return sourceEnds().compose(theirs -> own.offsets(own.leaders(copies), MirrorSide.Bound.END)
                .map(ours -> {
                    List<String> sentences = new ArrayList<>();
                    add(sentences, "These copies lack records of the source", lagging(theirs, ours.all()));
                    add(
                            sentences,
                            "These copies may lack tombstones, so deleted keys may return",
                            halted(Halt.MISSED_TOMBSTONES));
                    add(
                            sentences,
                            "These copies lack any records that the source got after its loss",
                            halted(Halt.SOURCE_LOST_RECORDS));
                    if (isForAll) {
                        addStored(sentences);
                    }
                    return sentences;
                }));
    }

    private static void add(List<String> sentences, String sentence, Collection<String> names) {
        if (!names.isEmpty()) {
            sentences.add(sentence + ": " + MirrorSteps.longList(names) + ".");
        }
    }

    private void addStored(List<String> sentences) {
        String uncopied = own.marks().get(MirrorMarks.UNCOPIED);
        if (!uncopied.equals(MirrorMarks.NONE)) {
            sentences.add("These topics of the source have no copy here: " + uncopied + ".");
        }
        String problems = own.marks().get(MirrorMarks.PROBLEMS);
        if (!problems.equals(MirrorMarks.NONE)) {
            sentences.add(problems);
        }
    }

    /**
     * Returns the source's end offsets, or an empty map if it does not respond in time. This never fails, because a
     * lost source is the usual reason for a forced switch.
     */
    private Future<Map<TopicPartition, Long>> sourceEnds() {
        if (source.isEmpty() || copies.isEmpty()) {
            return Future.succeededFuture(Map.of());
        }
        return source.get()
                .topics(copies.stream().map(TopicImage::name).toList())
                .compose(topics -> source.get()
                        .offsets(
                                topics.leaders(copies.stream()
                                        .filter(topics::hasOriginal)
                                        .toList()),
                                MirrorSide.Bound.END))
                .map(MirrorSide.Offsets::known)
                .timeout(SOURCE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .otherwise(Map.of());
    }

    /**
     * Returns the topics that are behind the source, each with its lag. Partitions whose source has lost records are
     * ignored, because their offsets are not comparable.
     */
    private List<String> lagging(Map<TopicPartition, Long> sourceEnds, Map<TopicPartition, Long> ends) {
        MirrorMarks marks = own.marks();
        Map<String, Long> lags = new HashMap<>();
        for (TopicImage topic : copies) {
            for (int index = 0; index < topic.partitions().size(); index++) {
                TopicPartition partition = new TopicPartition(topic.name(), index);
                long sourceEnd = sourceEnds.getOrDefault(partition, marks.sourceEnd(topic.id(), index));
                long lag = sourceEnd - ends.getOrDefault(partition, sourceEnd);
                if (lag > 0 && marks.halt(topic.id(), index) != Halt.SOURCE_LOST_RECORDS) {
                    lags.merge(topic.name(), lag, Long::sum);
                }
            }
        }
        return lags.entrySet().stream()
                .map(it -> it.getKey() + " (lag " + it.getValue() + ")")
                .toList();
    }

    private List<String> halted(Halt halt) {
        return copies.stream()
                .filter(it -> own.marks().halts(it).containsValue(halt))
                .map(TopicImage::name)
                .toList();
    }
}
