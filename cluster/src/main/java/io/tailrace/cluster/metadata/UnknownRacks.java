// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import io.tailrace.cluster.metadata.ControllerRequest.AlterConfigs;
import io.tailrace.cluster.metadata.ControllerRequest.CreateTopics;
import java.util.List;
import java.util.stream.Stream;

/** Finds racks without nodes in {@code leader.racks}. They are allowed, because nodes may join later, but are often typos. */
public final class UnknownRacks {

    private UnknownRacks() {}

    /** Returns a warning for each such topic whose key the request sets. The image must include the request's changes. */
    public static List<String> warnings(ControllerRequest request, ClusterImage image) {
        return topics(request)
                .flatMap(topic -> {
                    List<String> unknown =
                            LeaderRacks.of(image.configs(topic), image).unknown();
                    return unknown.isEmpty()
                            ? Stream.<String>empty()
                            : Stream.of("topic=" + topic.name() + " names racks without a node in " + LeaderRacks.KEY
                                    + ": " + unknown + ". Compare them with broker.rack of the nodes");
                })
                .toList();
    }

    private static Stream<ConfigTarget> topics(ControllerRequest request) {
        return switch (request) {
            case CreateTopics it ->
                it.topics().stream()
                        .filter(topic -> topic.configs().containsKey(LeaderRacks.KEY))
                        .map(topic -> ConfigTarget.topic(topic.name()));
            case AlterConfigs it ->
                it.alterations().stream()
                        .filter(alteration -> alteration.changes().stream()
                                .anyMatch(change -> change.key().equals(LeaderRacks.KEY)))
                        .map(alteration -> alteration.target());
            default -> Stream.empty();
        };
    }
}
