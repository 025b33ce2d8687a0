// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.cluster;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.api.Reachable;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * DescribeCluster (key 60, versions 0-2): the cluster's id, its controller and its nodes.
 *
 * <p>v1 names the kind of endpoint that the client expects (KIP-919); this one is a broker's. v2 can ask for fenced
 * nodes too (KIP-1073). The request needs no permission, but authorized operations need DESCRIBE on the cluster.
 */
public record DescribeClusterApi(MetadataView metadata, Authorizer authorizer)
        implements KafkaApi<DescribeClusterRequestData> {

    private static final byte BROKERS = 1;
    private static final byte CONTROLLERS = 2;

    @Override
    public ApiKeys key() {
        return ApiKeys.DESCRIBE_CLUSTER;
    }

    @Override
    public Future<DescribeClusterResponseData> handle(RequestContext context, DescribeClusterRequestData request) {
        DescribeClusterResponseData response = new DescribeClusterResponseData();
        if (request.endpointType() != BROKERS) {
            Errors error = request.endpointType() == CONTROLLERS
                    ? Errors.MISMATCHED_ENDPOINT_TYPE
                    : Errors.UNSUPPORTED_ENDPOINT_TYPE;
            return Future.succeededFuture(response.setClusterId("")
                    .setErrorCode(error.code())
                    .setErrorMessage("This is an endpoint for the clients of brokers, not of kind "
                            + request.endpointType() + "."));
        }
        Reachable reachable = new Reachable(metadata.image(), context);
        response.setClusterId(reachable.image().clusterId()).setControllerId(reachable.controllerId());
        for (Reachable.Node node : reachable.nodes(request.includeFencedBrokers())) {
            response.brokers()
                    .add(new DescribeClusterBroker()
                            .setBrokerId(node.id())
                            .setHost(node.host())
                            .setPort(node.port())
                            .setRack(node.rack().orElse(null))
                            .setIsFenced(node.fenced()));
        }
        if (request.includeClusterAuthorizedOperations()) {
            Permissions sender = new Permissions(authorizer, context);
            boolean describes = sender.hasOnCluster(AclOperation.DESCRIBE);
            response.setClusterAuthorizedOperations(describes ? sender.clusterOperations() : 0);
        }
        return Future.succeededFuture(response);
    }
}
