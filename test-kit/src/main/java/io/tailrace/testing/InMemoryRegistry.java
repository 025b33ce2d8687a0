// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import io.tailrace.schemas.registry.ParsedSchemas;
import io.tailrace.schemas.registry.RecordReplay;
import io.tailrace.schemas.registry.RegistryApi;
import io.tailrace.schemas.registry.RegistryDecision;
import io.tailrace.schemas.registry.RegistryException;
import io.tailrace.schemas.registry.RegistryRequest;
import io.tailrace.schemas.registry.RegistryResponse;
import io.tailrace.schemas.registry.RegistryRights;
import io.tailrace.schemas.registry.RegistryState;

/** A node's schema registry without its topic. Only this class needs the optional module {@code tailrace-schemas}. */
final class InMemoryRegistry {

    private static final long CAPACITY_BYTES = 64 << 20;

    private final RegistryApi api =
            new RegistryApi(new ParsedSchemas(CAPACITY_BYTES), CAPACITY_BYTES, () -> MemoryTopics.CLUSTER_ID);
    private final RegistryState state = new RegistryState();

    synchronized WebPort.Response respond(WebPort.Request http) {
        RegistryResponse response;
        try {
            RegistryRequest request = new RegistryRequest(
                    http.method(),
                    RegistryRequest.segments(http.path()),
                    RegistryRequest.query(http.query(), http.headers().getFirst(RegistryRequest.CLIENT_HEADER)),
                    http.body(),
                    Boolean.parseBoolean(http.headers().getFirst("Confluent-Accept-Unknown-Properties")));
            RegistryDecision decision = api.decide(state, request, RegistryRights.ALL);
            decision.records().forEach(record -> RecordReplay.apply(state, record, System.currentTimeMillis()));
            response = decision.response();
        } catch (RegistryException rejected) {
            response = rejected.response();
        }
        return new WebPort.Response(response.status(), "application/vnd.schemaregistry.v1+json", response.body());
    }
}
