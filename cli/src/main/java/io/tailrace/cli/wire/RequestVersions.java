// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

/**
 * The protocol versions of the requests that commands send. This table is used instead of {@code ApiKeys} of
 * kafka-clients, which is slow to initialize because it loads every message class.
 */
final class RequestVersions {

    private static final int NEVER = Short.MAX_VALUE;

    /** Each row has the API key, the newest version that commands support, and the first flexible version. */
    private static final int[][] TABLE = {
        {0, 12, 9}, // Produce; stays at version 12, because 13 needs topic ids
        {1, 12, 12}, // Fetch; stays at version 12, because 13 needs topic ids
        {2, 7, 6}, // ListOffsets
        {3, 12, 9}, // Metadata
        {8, 9, 8}, // OffsetCommit
        {9, 9, 6}, // OffsetFetch
        {10, 4, 3}, // FindCoordinator
        {15, 5, 5}, // DescribeGroups
        {16, 5, 3}, // ListGroups
        {17, 1, NEVER}, // SaslHandshake
        {18, 0, 3}, // ApiVersions
        {19, 7, 5}, // CreateTopics
        {20, 5, 4}, // DeleteTopics
        {21, 2, 2}, // DeleteRecords
        {22, 4, 2}, // InitProducerId
        {23, 4, 4}, // OffsetForLeaderEpoch
        {29, 3, 2}, // DescribeAcls
        {30, 3, 2}, // CreateAcls
        {31, 3, 2}, // DeleteAcls
        {32, 4, 4}, // DescribeConfigs
        {35, 4, 2}, // DescribeLogDirs
        {36, 2, 2}, // SaslAuthenticate
        {37, 3, 2}, // CreatePartitions
        {42, 2, 2}, // DeleteGroups
        {43, 2, 2}, // ElectLeaders
        {44, 1, 1}, // IncrementalAlterConfigs
        {45, 0, 0}, // AlterPartitionReassignments
        {46, 0, 0}, // ListPartitionReassignments
        {47, 0, NEVER}, // OffsetDelete
        {48, 1, 1}, // DescribeClientQuotas
        {49, 1, 1}, // AlterClientQuotas
        {50, 0, 0}, // DescribeUserScramCredentials
        {51, 0, 0}, // AlterUserScramCredentials
        {55, 2, 0}, // DescribeQuorum
        {60, 2, 0}, // DescribeCluster; version 2 can list fenced nodes
        {69, 1, 0}, // ConsumerGroupDescribe
        {74, 1, 0}, // ListConfigResources
        {77, 1, 0}, // ShareGroupDescribe
        {90, 1, 0}, // DescribeShareGroupOffsets
        {91, 0, 0}, // AlterShareGroupOffsets
    };

    private RequestVersions() {}

    static short newest(short api) {
        return (short) row(api)[1];
    }

    /**
     * Returns the version of the request header for this API and version. The response header's version is one less.
     */
    static short header(short api, short version) {
        return (short) (version >= row(api)[2] ? 2 : 1);
    }

    static int[][] all() {
        return TABLE;
    }

    private static int[] row(short api) {
        for (int[] row : TABLE) {
            if (row[0] == api) {
                return row;
            }
        }
        throw new IllegalArgumentException("no versions of request " + api);
    }
}
