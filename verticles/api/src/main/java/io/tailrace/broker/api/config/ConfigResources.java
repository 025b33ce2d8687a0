// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.config;

import io.tailrace.broker.api.Permissions;
import io.tailrace.cluster.metadata.ConfigTarget;
import java.util.Optional;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;

/** The kinds of resource that have settings, and the permissions to read or change them. */
final class ConfigResources {

    private ConfigResources() {}

    /** Returns the controller's target for a resource, or empty if the controller stores no configs for its type. */
    static Optional<ConfigTarget> target(ConfigResource.Type type, String name) {
        return switch (type) {
            case TOPIC -> Optional.of(ConfigTarget.topic(name));
            case BROKER -> Optional.of(new ConfigTarget(ConfigTarget.Kind.BROKER, name));
            case GROUP -> Optional.of(ConfigTarget.group(name));
            case CLIENT_METRICS -> Optional.of(new ConfigTarget(ConfigTarget.Kind.CLIENT_METRICS, name));
            case BROKER_LOGGER, UNKNOWN -> Optional.empty();
        };
    }

    /**
     * Returns NONE if the sender may perform the operation ({@code DESCRIBE_CONFIGS} or {@code ALTER_CONFIGS}) on the
     * resource.
     */
    static Errors denial(Permissions sender, AclOperation operation, ConfigResource.Type type, String name) {
        return switch (type) {
            case TOPIC -> sender.onTopic(operation, name) ? Errors.NONE : Errors.TOPIC_AUTHORIZATION_FAILED;
            case GROUP -> sender.onGroup(operation, name) ? Errors.NONE : Errors.GROUP_AUTHORIZATION_FAILED;
            case BROKER, BROKER_LOGGER, CLIENT_METRICS ->
                sender.onCluster(operation) ? Errors.NONE : Errors.CLUSTER_AUTHORIZATION_FAILED;
            case UNKNOWN -> Errors.INVALID_REQUEST;
        };
    }
}
