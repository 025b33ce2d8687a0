// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.transaction.LocalMarkers;
import io.tailrace.cluster.coordinator.Batch;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * WriteTxnMarkers, key 27, versions 1 and 2: writes the outcome of a transaction to its partitions. A coordinator on another node
 * sends it, or an administrator to end a hanging transaction.
 */
public record WriteTxnMarkersApi(LocalMarkers markers, Authorizer authorizer)
        implements KafkaApi<WriteTxnMarkersRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.WRITE_TXN_MARKERS;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, WriteTxnMarkersRequestData request) {
        boolean allowed =
                authorizer.allows(context, AclOperation.CLUSTER_ACTION, ResourceType.CLUSTER, Resource.CLUSTER_NAME)
                        || authorizer.allows(context, AclOperation.ALTER, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
        WriteTxnMarkersResponseData response = new WriteTxnMarkersResponseData();
        List<Future<?>> written = new ArrayList<>();
        for (WritableTxnMarker marker : request.markers()) {
            WritableTxnMarkerResult result = new WritableTxnMarkerResult().setProducerId(marker.producerId());
            response.markers().add(result);
            List<LocalMarkers.Recipient> recipients = recipients(marker, result);
            if (allowed) {
                Batch.Marker batch = new Batch.Marker(
                        marker.producerId(),
                        marker.producerEpoch(),
                        marker.coordinatorEpoch(),
                        System.currentTimeMillis(),
                        marker.transactionResult());
                written.add(markers.write(batch, marker.transactionVersion(), recipients));
            } else {
                recipients.forEach(recipient -> recipient.onResult().accept(Errors.CLUSTER_AUTHORIZATION_FAILED));
            }
        }
        return Future.all(written).map(response);
    }

    /** Each recipient puts its error code into the result. */
    private static List<LocalMarkers.Recipient> recipients(WritableTxnMarker marker, WritableTxnMarkerResult result) {
        List<LocalMarkers.Recipient> recipients = new ArrayList<>();
        for (WritableTxnMarkerTopic topic : marker.topics()) {
            WritableTxnMarkerTopicResult answers = new WritableTxnMarkerTopicResult().setName(topic.name());
            result.topics().add(answers);
            for (int index : topic.partitionIndexes()) {
                WritableTxnMarkerPartitionResult answer =
                        new WritableTxnMarkerPartitionResult().setPartitionIndex(index);
                answers.partitions().add(answer);
                recipients.add(
                        new LocalMarkers.Recipient(topic.name(), index, error -> answer.setErrorCode(error.code())));
            }
        }
        return recipients;
    }
}
