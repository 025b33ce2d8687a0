// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.DescribePartitions;

/** Counts the records and bytes that clients wrote to one partition and read from it. Confined to its shard. */
final class ClientTraffic {

    private long recordsIn;
    private long bytesIn;
    private long recordsOut;
    private long bytesOut;

    void countProduced(long records, long bytes) {
        recordsIn += records;
        bytesIn += bytes;
    }

    void countFetched(long records, long bytes) {
        recordsOut += records;
        bytesOut += bytes;
    }

    DescribePartitions.Traffic sum() {
        return new DescribePartitions.Traffic(recordsIn, bytesIn, recordsOut, bytesOut);
    }
}
