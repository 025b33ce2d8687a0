// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/**
 * The result of a request that was not rejected.
 *
 * @param records to commit, in this order, before the client gets the response; empty if nothing changes
 * @param operation for the audit log, such as {@code REGISTER_SCHEMA}
 * @param subject for the audit log; empty for the whole registry
 */
public record RegistryDecision(
        RegistryResponse response, List<RegistryRecord> records, String operation, String subject) {

    static RegistryDecision respond(JsonNode body) {
        return respond(RegistryJson.text(body));
    }

    static RegistryDecision respond(String body) {
        return new RegistryDecision(RegistryResponse.ok(body), List.of(), "", "");
    }

    static RegistryDecision change(String operation, String subject, List<RegistryRecord> records, JsonNode body) {
        return new RegistryDecision(
                RegistryResponse.ok(RegistryJson.text(body)), List.copyOf(records), operation, subject);
    }

    public boolean writes() {
        return !records.isEmpty();
    }
}
