// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.apply;

import io.tailrace.cli.plan.Change;
import io.tailrace.cli.plan.ClusterFile;
import io.tailrace.cli.plan.Existing;
import io.tailrace.cli.wire.Cluster;
import io.tailrace.cli.wire.CommandException;
import io.tailrace.protocol.owner.ObjectName;
import io.tailrace.protocol.owner.ObjectName.Kind;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** The settings of groups or of topics. */
record ConfigSection(Cluster cluster, ClusterFile file, Kind kind) implements Section {

    private byte type() {
        return (kind == Kind.TOPIC ? ConfigResource.Type.TOPIC : ConfigResource.Type.GROUP).id();
    }

    @Override
    public Collection<String> names() {
        ListConfigResourcesResponseData response = cluster.any(
                new ListConfigResourcesRequestData().setResourceTypes(List.of(type())),
                new ListConfigResourcesResponseData());
        CommandException.check(kind.word() + "s", response.errorCode(), null);
        return response.configResources().stream().map(it -> it.resourceName()).toList();
    }

    @Override
    public Map<String, Existing> read(Collection<String> names) {
        Map<String, Existing> found = new HashMap<>();
        // All objects inherit the same values, so they share this map.
        Map<String, String> defaults = new HashMap<>();
        byte ownSource = (kind == Kind.TOPIC ? ConfigSource.TOPIC_CONFIG : ConfigSource.GROUP_CONFIG).id();
        for (List<String> batch : Batches.of(names)) {
            DescribeConfigsRequestData request = new DescribeConfigsRequestData();
            batch.forEach(name -> request.resources()
                    .add(new DescribeConfigsResource()
                            .setResourceType(type())
                            .setResourceName(name)
                            .setConfigurationKeys(null)));
            for (DescribeConfigsResult result :
                    cluster.any(request, new DescribeConfigsResponseData()).results()) {
                ObjectName object = kind.named(result.resourceName());
                CommandException.check(object.key(), result.errorCode(), result.errorMessage());
                Map<String, String> own = new TreeMap<>();
                for (DescribeConfigsResourceResult config : result.configs()) {
                    String value = Objects.requireNonNullElse(config.value(), "");
                    if (config.configSource() == ownSource) {
                        String wanted = file.fields(object).getOrDefault(config.name(), value);
                        own.put(config.name(), isSame(config.configType(), wanted, value) ? wanted : value);
                    } else {
                        defaults.put(config.name(), value);
                    }
                }
                if (kind == Kind.TOPIC || !own.isEmpty()) {
                    found.put(object.name(), new Existing(own, defaults));
                }
            }
        }
        return found;
    }

    /** Nodes describe a value in its canonical form, such as {@code 0.5} for {@code .50}. */
    private static boolean isSame(byte typeId, String one, String other) {
        ConfigType described = ConfigType.forId(typeId);
        if (described == ConfigType.UNKNOWN || described == ConfigType.CLASS) {
            return one.equals(other);
        }
        try {
            ConfigDef.Type type = ConfigDef.Type.valueOf(described.name());
            return ConfigDef.parseType("", one, type).equals(ConfigDef.parseType("", other, type));
        } catch (KafkaException invalid) {
            return false; // the check of the change reports it
        }
    }

    @Override
    public void check(List<Change> changes, Results results) {
        Batches.of(changes).forEach(batch -> alter(batch, true, results));
    }

    @Override
    public void apply(List<Change> changes, Results results) {
        alter(changes, false, results);
    }

    private void alter(List<Change> changes, boolean validateOnly, Results results) {
        IncrementalAlterConfigsRequestData request =
                new IncrementalAlterConfigsRequestData().setValidateOnly(validateOnly);
        for (Change change : changes) {
            AlterConfigsResource resource =
                    new AlterConfigsResource().setResourceType(type()).setResourceName(change.name());
            change.set().forEach((key, value) -> resource.configs()
                    .add(new AlterableConfig()
                            .setName(key)
                            .setConfigOperation(OpType.SET.id())
                            .setValue(value)));
            change.unset().forEach(key -> resource.configs()
                    .add(new AlterableConfig()
                            .setName(key)
                            .setConfigOperation(OpType.DELETE.id())
                            .setValue(null)));
            if (!resource.configs().isEmpty()) {
                request.resources().add(resource);
            }
        }
        if (!request.resources().isEmpty()) {
            cluster.any(request, new IncrementalAlterConfigsResponseData())
                    .responses()
                    .forEach(it -> results.add(kind.named(it.resourceName()), it.errorCode(), it.errorMessage()));
        }
    }
}
