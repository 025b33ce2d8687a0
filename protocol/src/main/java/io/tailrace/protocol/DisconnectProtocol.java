// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;

/**
 * The command that closes a user's connections on all nodes. It is an IncrementalAlterConfigs request for a resource type
 * that Kafka does not have. The message of its response is the report.
 */
public final class DisconnectProtocol {

    public static final byte RESOURCE_TYPE = 117;

    private DisconnectProtocol() {}

    public static IncrementalAlterConfigsRequestData request(String user) {
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        request.resources()
                .add(new AlterConfigsResource().setResourceType(RESOURCE_TYPE).setResourceName(user));
        return request;
    }
}
