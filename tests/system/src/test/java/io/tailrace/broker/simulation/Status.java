// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.protocol.BackupProtocol;
import io.tailrace.protocol.TieringReport;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;

/** Reads the problems that an operator sees in {@code /readyz}, and in the status of tiering and of the backup. */
final class Status {

    private final SimCluster cluster;
    private final Client client;

    Status(SimCluster cluster) {
        this.cluster = cluster;
        this.client = new Client(cluster);
    }

    Future<List<String>> tiering(Host host) {
        return rows(host, TieringReport.RESOURCE_TYPE);
    }

    Future<List<String>> backup(Host host) {
        return rows(host, BackupProtocol.RESOURCE_TYPE);
    }

    private Future<List<String>> readiness(Host host) {
        return host.node().call(node -> Future.succeededFuture(node.problems()));
    }

    /** Returns the problems of all nodes. A node that does not respond counts as one. */
    Future<List<String>> all() {
        List<Future<List<String>>> parts = new ArrayList<>();
        for (Host host : cluster.hosts()) {
            for (Future<List<String>> part : List.of(readiness(host), tiering(host), backup(host))) {
                parts.add(part.otherwise(List.of("no response")).map(problems -> problems.stream()
                        .map(problem -> "node " + host.id() + ": " + problem)
                        .toList()));
            }
        }
        return Future.all(parts)
                .map(all -> parts.stream().flatMap(it -> it.result().stream()).toList());
    }

    private Future<List<String>> rows(Host host, byte resourceType) {
        DescribeConfigsRequestData request = new DescribeConfigsRequestData()
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType(resourceType)
                        .setResourceName("")));
        return client.<DescribeConfigsResponseData>send(host.id(), request, 4)
                .map(response -> response.results().getFirst().configs().stream()
                        .filter(row -> row.name().startsWith("problem"))
                        .map(row -> row.value())
                        .toList());
    }
}
