// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.apply;

import io.tailrace.cli.plan.Change;
import io.tailrace.cli.plan.Existing;
import io.tailrace.cli.plan.QuotaHolder;
import io.tailrace.cli.wire.Cluster;
import io.tailrace.cli.wire.CommandException;
import io.tailrace.protocol.owner.ObjectName;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;

/** The quotas of users, clients and addresses. */
record QuotaSection(Cluster cluster) implements Section {

    @Override
    public Collection<String> names() {
        return read(List.of()).keySet();
    }

    @Override
    public Map<String, Existing> read(Collection<String> names) {
        DescribeClientQuotasResponseData response =
                cluster.any(new DescribeClientQuotasRequestData(), new DescribeClientQuotasResponseData());
        CommandException.check("quotas", response.errorCode(), response.errorMessage());
        Map<String, Existing> found = new HashMap<>();
        for (var entry : response.entries()) {
            Map<String, String> parts = new HashMap<>();
            entry.entity().forEach(it -> parts.put(it.entityType(), Objects.requireNonNullElse(it.entityName(), "*")));
            Map<String, String> limits = new TreeMap<>();
            entry.values().forEach(it -> limits.put(it.key(), QuotaHolder.limit(it.value())));
            found.put(holder(parts), new Existing(limits));
        }
        return found;
    }

    private static String holder(Map<String, String> parts) {
        return new QuotaHolder(
                        parts.getOrDefault("user", ""),
                        parts.getOrDefault("client-id", ""),
                        parts.getOrDefault("ip", ""))
                .name();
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
        AlterClientQuotasRequestData request = new AlterClientQuotasRequestData().setValidateOnly(validateOnly);
        for (Change change : changes) {
            EntryData entry = new EntryData();
            QuotaHolder.parse(change.name()).parts().forEach((type, name) -> entry.entity()
                    .add(new EntityData()
                            .setEntityType(type.equals("client") ? "client-id" : type)
                            .setEntityName(name.equals("*") ? null : name)));
            change.set().forEach((key, value) -> entry.ops()
                    .add(new OpData().setKey(key).setValue(Double.parseDouble(value))));
            change.unset()
                    .forEach(key -> entry.ops().add(new OpData().setKey(key).setRemove(true)));
            request.entries().add(entry);
        }
        for (var entry :
                cluster.any(request, new AlterClientQuotasResponseData()).entries()) {
            Map<String, String> parts = new HashMap<>();
            entry.entity().forEach(it -> parts.put(it.entityType(), Objects.requireNonNullElse(it.entityName(), "*")));
            results.add(ObjectName.Kind.QUOTA.named(holder(parts)), entry.errorCode(), entry.errorMessage());
        }
    }
}
