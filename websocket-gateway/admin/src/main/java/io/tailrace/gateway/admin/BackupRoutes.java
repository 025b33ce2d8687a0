// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.gateway.kafka.AdminException;
import io.tailrace.gateway.kafka.KafkaApis;
import io.tailrace.protocol.BackupProtocol;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.jspecify.annotations.Nullable;

/** The admin route that reports the state of the cluster's backup, as this node knows it. */
record BackupRoutes(int nodeId, KafkaApis apis) {

    private static final short VERSION = 4;

    Future<JsonObject> status(AdminCall call) {
        DescribeConfigsRequestData request = new DescribeConfigsRequestData()
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType(BackupProtocol.RESOURCE_TYPE)
                        .setResourceName("")));
        return apis.askNode(nodeId, call.visitor(), VERSION, request).map(response -> {
            var result = ((DescribeConfigsResponseData) response).results().getFirst();
            AdminException.check(result.errorCode(), result.errorMessage());
            Map<String, String> rows = new HashMap<>();
            result.configs().forEach(row -> rows.put(row.name(), row.value()));
            return new JsonObject()
                    .put("place", rows.get(BackupProtocol.PLACE))
                    .put("backup", rows.get(BackupProtocol.BACKUP))
                    .put("pointMs", number(rows.get(BackupProtocol.POINT_MS)))
                    .put("ageMs", number(rows.get(BackupProtocol.AGE_MS)))
                    .put("bytes", number(rows.get(BackupProtocol.BYTES)))
                    .put("problem", rows.get(BackupProtocol.PROBLEM));
        });
    }

    private static @Nullable Long number(@Nullable String text) {
        return text == null ? null : Long.valueOf(text);
    }
}
