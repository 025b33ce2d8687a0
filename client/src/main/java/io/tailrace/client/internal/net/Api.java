// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import java.nio.ByteBuffer;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

/** The Kafka APIs that this client uses, and the encoding of their requests and responses. Pure. */
public enum Api {
    PRODUCE(0, 9, ProduceResponseData::new, ProduceResponseData::throttleTimeMs),
    FETCH(1, 12, FetchResponseData::new, FetchResponseData::throttleTimeMs),
    LIST_OFFSETS(2, 6, ListOffsetsResponseData::new, ListOffsetsResponseData::throttleTimeMs),
    METADATA(3, 9, MetadataResponseData::new, MetadataResponseData::throttleTimeMs),
    OFFSET_COMMIT(8, 8, OffsetCommitResponseData::new, OffsetCommitResponseData::throttleTimeMs),
    OFFSET_FETCH(9, 6, OffsetFetchResponseData::new, OffsetFetchResponseData::throttleTimeMs),
    FIND_COORDINATOR(10, 3, FindCoordinatorResponseData::new, FindCoordinatorResponseData::throttleTimeMs),
    JOIN_GROUP(11, 6, JoinGroupResponseData::new, JoinGroupResponseData::throttleTimeMs),
    HEARTBEAT(12, 4, HeartbeatResponseData::new, HeartbeatResponseData::throttleTimeMs),
    LEAVE_GROUP(13, 4, LeaveGroupResponseData::new, LeaveGroupResponseData::throttleTimeMs),
    SYNC_GROUP(14, 4, SyncGroupResponseData::new, SyncGroupResponseData::throttleTimeMs),
    DESCRIBE_GROUPS(15, 5, DescribeGroupsResponseData::new, DescribeGroupsResponseData::throttleTimeMs),
    LIST_GROUPS(16, 3, ListGroupsResponseData::new, ListGroupsResponseData::throttleTimeMs),
    SASL_HANDSHAKE(17, Api.NEVER, SaslHandshakeResponseData::new, never -> 0),
    API_VERSIONS(18, 3, ApiVersionsResponseData::new, ApiVersionsResponseData::throttleTimeMs),
    CREATE_TOPICS(19, 5, CreateTopicsResponseData::new, CreateTopicsResponseData::throttleTimeMs),
    DELETE_TOPICS(20, 4, DeleteTopicsResponseData::new, DeleteTopicsResponseData::throttleTimeMs),
    DELETE_RECORDS(21, 2, DeleteRecordsResponseData::new, DeleteRecordsResponseData::throttleTimeMs),
    INIT_PRODUCER_ID(22, 2, InitProducerIdResponseData::new, InitProducerIdResponseData::throttleTimeMs),
    ADD_PARTITIONS_TO_TXN(24, 3, AddPartitionsToTxnResponseData::new, AddPartitionsToTxnResponseData::throttleTimeMs),
    ADD_OFFSETS_TO_TXN(25, 3, AddOffsetsToTxnResponseData::new, AddOffsetsToTxnResponseData::throttleTimeMs),
    END_TXN(26, 3, EndTxnResponseData::new, EndTxnResponseData::throttleTimeMs),
    TXN_OFFSET_COMMIT(28, 3, TxnOffsetCommitResponseData::new, TxnOffsetCommitResponseData::throttleTimeMs),
    DESCRIBE_ACLS(29, 2, DescribeAclsResponseData::new, DescribeAclsResponseData::throttleTimeMs),
    DESCRIBE_CONFIGS(32, 4, DescribeConfigsResponseData::new, DescribeConfigsResponseData::throttleTimeMs),
    SASL_AUTHENTICATE(36, 2, SaslAuthenticateResponseData::new, never -> 0),
    CREATE_PARTITIONS(37, 2, CreatePartitionsResponseData::new, CreatePartitionsResponseData::throttleTimeMs),
    DELETE_GROUPS(42, 2, DeleteGroupsResponseData::new, DeleteGroupsResponseData::throttleTimeMs),
    INCREMENTAL_ALTER_CONFIGS(
            44, 1, IncrementalAlterConfigsResponseData::new, IncrementalAlterConfigsResponseData::throttleTimeMs),
    DESCRIBE_CLIENT_QUOTAS(
            48, 1, DescribeClientQuotasResponseData::new, DescribeClientQuotasResponseData::throttleTimeMs),
    DESCRIBE_USER_SCRAM_CREDENTIALS(
            50,
            0,
            DescribeUserScramCredentialsResponseData::new,
            DescribeUserScramCredentialsResponseData::throttleTimeMs),
    DESCRIBE_TRANSACTIONS(
            65, 0, DescribeTransactionsResponseData::new, DescribeTransactionsResponseData::throttleTimeMs),
    LIST_TRANSACTIONS(66, 0, ListTransactionsResponseData::new, ListTransactionsResponseData::throttleTimeMs),
    CONSUMER_GROUP_HEARTBEAT(
            68, 0, ConsumerGroupHeartbeatResponseData::new, ConsumerGroupHeartbeatResponseData::throttleTimeMs),
    CONSUMER_GROUP_DESCRIBE(
            69, 0, ConsumerGroupDescribeResponseData::new, ConsumerGroupDescribeResponseData::throttleTimeMs),
    SHARE_GROUP_HEARTBEAT(76, 0, ShareGroupHeartbeatResponseData::new, ShareGroupHeartbeatResponseData::throttleTimeMs),
    SHARE_GROUP_DESCRIBE(77, 0, ShareGroupDescribeResponseData::new, ShareGroupDescribeResponseData::throttleTimeMs),
    SHARE_FETCH(78, 0, ShareFetchResponseData::new, ShareFetchResponseData::throttleTimeMs),
    SHARE_ACKNOWLEDGE(79, 0, ShareAcknowledgeResponseData::new, ShareAcknowledgeResponseData::throttleTimeMs),
    DESCRIBE_SHARE_GROUP_OFFSETS(
            90, 0, DescribeShareGroupOffsetsResponseData::new, DescribeShareGroupOffsetsResponseData::throttleTimeMs);

    private static final int NEVER = Short.MAX_VALUE;
    private static final Api[] BY_KEY = byKey();

    private final short key;

    /** The first version whose messages and headers have tagged fields (KIP-482). */
    private final int firstFlexible;

    private final Supplier<? extends ApiMessage> response;
    private final ToIntFunction<ApiMessage> throttleMs;

    @SuppressWarnings("unchecked") // each API has one response class
    <R extends ApiMessage> Api(int key, int firstFlexible, Supplier<R> response, ToIntFunction<R> throttleMs) {
        this.key = (short) key;
        this.firstFlexible = firstFlexible;
        this.response = response;
        this.throttleMs = (ToIntFunction<ApiMessage>) throttleMs;
    }

    private static Api[] byKey() {
        Api[] all = new Api[128];
        for (Api api : values()) {
            all[api.key] = api;
        }
        return all;
    }

    public static Api of(ApiMessage request) {
        Api api = BY_KEY[request.apiKey()];
        if (api == null) {
            throw new IllegalArgumentException("add API " + request.apiKey() + " to Api");
        }
        return api;
    }

    short key() {
        return key;
    }

    /** Returns the response's throttle time, during which the broker reads nothing from the connection (KIP-219). */
    int throttleMs(ApiMessage response) {
        return throttleMs.applyAsInt(response);
    }

    short requestHeaderVersion(int version) {
        return (short) (version >= firstFlexible ? 2 : 1);
    }

    /** The ApiVersions response always has header version 0, as the client does not know the broker's versions yet. */
    short responseHeaderVersion(int version) {
        return (short) (version >= firstFlexible && this != API_VERSIONS ? 1 : 0);
    }

    RequestFrame frame(ApiMessage request, short version, int correlationId, String clientId) {
        return new RequestFrame(request, version, requestHeaderVersion(version), correlationId, clientId);
    }

    /** Decodes a response without its length prefix. The result may keep a reference to the bytes. */
    ApiMessage read(ByteBuffer bytes, short version) {
        return KafkaFrames.decode(bytes, version, responseHeaderVersion(version), response.get());
    }
}
