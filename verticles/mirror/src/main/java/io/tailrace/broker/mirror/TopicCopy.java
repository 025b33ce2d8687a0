// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.MirrorChange;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** Creates the source's topics here, and keeps partition counts and settings equal until the switch. */
record TopicCopy(SourceCluster source, OwnCluster own) {
    /** The number of topics in one DescribeConfigs request, which keeps the response at a few hundred KB. */
    private static final int TOPICS_PER_REQUEST = 200;

    /** Returns the source's topics that the mirror should copy, and that it has not created here. */
    List<String> uncopied(SourceTopics topics) {
        Predicate<String> isChosen = source.settings().topics();
        return topics.byName().values().stream()
                .filter(it -> !isInternal(it) && isChosen.test(it.name()))
                .filter(it -> own.image()
                        .topic(it.name())
                        .flatMap(ImportState::of)
                        .filter(state -> state.source().equals(topics.identity(it)))
                        .isEmpty())
                .map(MetadataResponseTopic::name)
                .toList();
    }

    private static boolean isInternal(MetadataResponseTopic topic) {
        return topic.isInternal() || Topic.isInternal(topic.name());
    }

    /**
     * Creates or updates the selected topics here. Adds a problem to {@code notes} for each topic that it cannot copy.
     */
    Future<?> run(SourceTopics topics, MirrorNotes notes) {
        Predicate<String> isChosen = source.settings().topics();
        Predicate<String> matches = source.settings().patterns();
        List<MetadataResponseTopic> copied = new ArrayList<>();
        for (MetadataResponseTopic topic : topics.byName().values()) {
            if (isInternal(topic)) {
                continue;
            }
            TopicImage here = own.image().topics().get(topic.name());
            ImportState state = here == null
                    ? null
                    : ImportState.of(here).filter(it -> !it.isRestore()).orElse(null);
            boolean isFollowing = state != null && state.switchedAt() == ImportState.FOLLOWING;
            boolean isCopy = state != null && state.source().equals(topics.identity(topic));
            if (!isFollowing && !isChosen.test(topic.name())) {
                if (state == null && matches.test(topic.name())) {
                    notes.add("Topics that begin with __ are copied only if --topics names them", topic.name());
                }
            } else if (topic.errorCode() != 0) {
                notes.addProblem(
                        "Topics are not copied ("
                                + Errors.forCode(topic.errorCode()).message() + ")",
                        topic.name());
            } else if (here == null || (isFollowing && isCopy)) {
                copied.add(topic);
            } else if (!isFollowing && !isCopy) {
                notes.addProblem("Topics are not copied, because this cluster has others of their names", topic.name());
            }
        }
        Future<?> done = Future.succeededFuture();
        for (int from = 0; from < copied.size(); from += TOPICS_PER_REQUEST) {
            List<MetadataResponseTopic> some = copied.subList(from, Math.min(copied.size(), from + TOPICS_PER_REQUEST));
            done = done.compose(before -> copy(some, topics, notes));
        }
        return done;
    }

    private Future<?> copy(List<MetadataResponseTopic> some, SourceTopics topics, MirrorNotes notes) {
        DescribeConfigsRequestData request = new DescribeConfigsRequestData()
                .setResources(some.stream()
                        .map(it -> new DescribeConfigsResource()
                                .setResourceType(ConfigResource.Type.TOPIC.id())
                                .setResourceName(it.name())
                                .setConfigurationKeys(null))
                        .toList());
        Map<String, String> defaults = own.topicDefaults();
        return source.<DescribeConfigsResponseData>askAny(request, 4)
                .compose(response -> MirrorSteps.each(response.results(), described -> Future.succeededFuture()
                        .compose(now -> copy(described, topics, defaults, notes))
                        .onFailure(failure -> notes.addProblem(
                                "Topics or their settings are not copied (" + MirrorException.reason(failure) + ")",
                                described.resourceName()))
                        .otherwiseEmpty()));
    }

    /**
     * Creates or updates one topic. It fails if the source does not reveal the topic's settings, because this cluster's
     * default retention might delete the records.
     */
    private Future<Void> copy(
            DescribeConfigsResult described, SourceTopics topics, Map<String, String> defaults, MirrorNotes notes) {
        MirrorException.check("DescribeConfigs at the source", described.errorCode(), null);
        String name = described.resourceName();
        MetadataResponseTopic original = Objects.requireNonNull(topics.byName().get(name));
        CopiedSettings settings = CopiedSettings.of(described.configs(), defaults);
        settings.rejected().forEach(setting -> notes.add("The setting " + setting + " is not copied", name));
        int count = original.partitions().size();
        TopicImage here = own.image().topics().get(name);
        if (here == null) {
            return own.change(new MirrorChange.Create(
                    new ControllerRequest.NewTopic(name, count, -1, new TreeMap<>(), settings.initial()),
                    topics.identity(original)));
        }
        if (!ImportState.follows(here)) {
            return Future.succeededFuture();
        }
        List<ControllerRequest.ConfigChange> changes = settings.changes(here.configs());
        Future<Void> grown = count > here.partitions().size()
                ? own.change(new ControllerRequest.CreatePartitions(
                        List.of(new ControllerRequest.MorePartitions(name, count, Optional.empty())), false))
                : Future.succeededFuture();
        return changes.isEmpty()
                ? grown
                : grown.compose(done -> own.change(new ControllerRequest.AlterConfigs(
                        List.of(new ControllerRequest.ConfigAlteration(ConfigTarget.topic(name), changes)),
                        false,
                        false)));
    }
}
