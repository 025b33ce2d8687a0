// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;

/**
 * Asks a node to attach a topic of the remote store. It travels as IncrementalAlterConfigs for the resource type of
 * {@link TieringReport}, and the response's message is the report.
 *
 * @param name the name of the new topic
 * @param folder the other cluster's folder
 * @param topicId the topic's id in that cluster
 * @param configs replace the topic's stored settings
 * @param isPartial accepts that objects are missing
 * @param appliesRetention accepts that retention deletes records at once
 */
public record AttachRequest(
        String name,
        String folder,
        Uuid topicId,
        Optional<Integer> replicas,
        Map<String, String> configs,
        boolean isPartial,
        boolean appliesRetention,
        boolean isDryRun) {

    /** The report while the node is still working. The sender repeats the request. */
    public static final String WORKING = "working";

    /** Begins each line of a report about offsets whose objects are gone. */
    public static final String MISSING = "Missing: ";

    private static final String FROM = "from";
    private static final String ID = "topic.id";
    private static final String REPLICAS = "replicas";
    private static final String PARTIAL = "partial";
    private static final String APPLY_RETENTION = "apply.retention";
    private static final String CONFIG = "config.";

    /** @throws IllegalArgumentException if the request is malformed */
    public static AttachRequest of(IncrementalAlterConfigsRequestData request) {
        AlterConfigsResource resource = request.resources().iterator().next();
        Map<String, String> arguments = new HashMap<>();
        Map<String, String> configs = new HashMap<>();
        for (AlterableConfig entry : resource.configs()) {
            String value = Objects.requireNonNullElse(entry.value(), "");
            if (entry.name().startsWith(CONFIG)) {
                configs.put(entry.name().substring(CONFIG.length()), value);
            } else {
                arguments.put(entry.name(), value);
            }
        }
        String folder = arguments.get(FROM);
        String id = arguments.get(ID);
        if (folder == null || id == null) {
            throw new IllegalArgumentException("attaching a topic needs the entries " + FROM + " and " + ID);
        }
        return new AttachRequest(
                resource.resourceName(),
                folder,
                Uuid.fromString(id),
                Optional.ofNullable(arguments.get(REPLICAS)).map(Integer::valueOf),
                configs,
                arguments.containsKey(PARTIAL),
                arguments.containsKey(APPLY_RETENTION),
                request.validateOnly());
    }

    public IncrementalAlterConfigsRequestData data() {
        Map<String, String> arguments = new TreeMap<>(Map.of(FROM, folder, ID, topicId.toString()));
        replicas.ifPresent(count -> arguments.put(REPLICAS, count.toString()));
        configs.forEach((key, value) -> arguments.put(CONFIG + key, value));
        if (isPartial) {
            arguments.put(PARTIAL, "");
        }
        if (appliesRetention) {
            arguments.put(APPLY_RETENTION, "");
        }
        AlterConfigsResource resource = new AlterConfigsResource()
                .setResourceType(TieringReport.RESOURCE_TYPE)
                .setResourceName(name);
        arguments.forEach((key, value) ->
                resource.configs().add(new AlterableConfig().setName(key).setValue(value)));
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData().setValidateOnly(isDryRun);
        request.resources().add(resource);
        return request;
    }
}
