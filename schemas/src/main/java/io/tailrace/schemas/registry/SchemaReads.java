// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Requests that read a schema by its id or GUID. A client may read a schema if it may read any subject version with
 * that schema.
 */
final class SchemaReads {

    private SchemaReads() {}

    static RegistryDecision schema(RegistryCall call) {
        StoredSchema schema = byId(call);
        ObjectNode json = SchemaBodies.schema(call, schema);
        if (call.flag("fetchMaxId")) {
            json.put("maxId", call.state().highestIds().get(schema.context()));
        }
        return RegistryDecision.respond(json);
    }

    static RegistryDecision text(RegistryCall call) {
        return RegistryDecision.respond(SchemaBodies.text(call, byId(call)));
    }

    static RegistryDecision subjects(RegistryCall call) {
        return SchemaBodies.list(call, uses(call).map(SubjectVersion::subject).distinct(), TextNode::valueOf);
    }

    static RegistryDecision versions(RegistryCall call) {
        return SchemaBodies.list(call, uses(call), it -> RegistryJson.object()
                .put("subject", it.subject())
                .put("version", it.version()));
    }

    private static Stream<SubjectVersion> uses(RegistryCall call) {
        StoredSchema schema = byId(call);
        return call.state()
                .versionsWith(schema)
                .filter(it -> SubjectReads.isListed(call, it))
                .sorted(SubjectReads.IN_ORDER);
    }

    static RegistryDecision byGuid(RegistryCall call) {
        return RegistryDecision.respond(SchemaBodies.schema(call, withGuid(call).get(0)));
    }

    static RegistryDecision idsByGuid(RegistryCall call) {
        return SchemaBodies.list(call, withGuid(call).stream(), it -> RegistryJson.object()
                .put("context", it.context())
                .put("id", it.id()));
    }

    private static List<StoredSchema> withGuid(RegistryCall call) {
        List<StoredSchema> found;
        try {
            found = call.state().byGuid(UUID.fromString(call.places().get(0)));
        } catch (IllegalArgumentException noGuid) {
            throw notFound(call);
        }
        if (found.isEmpty()) {
            throw notFound(call);
        }
        requireReadable(call, found);
        return found;
    }

    private static StoredSchema byId(RegistryCall call) {
        String given = call.parameter("subject");
        String subject = SubjectName.isQualified(given) ? given : SubjectName.in(call.context(), given);
        StoredSchema schema = RegistryCall.number(call.places().get(0))
                .flatMap(id -> call.state().byId(call.state().resolve(subject), id))
                .orElseThrow(() -> notFound(call));
        requireReadable(call, List.of(schema));
        return schema;
    }

    private static void requireReadable(RegistryCall call, List<StoredSchema> schemas) {
        if (schemas.stream().flatMap(call.state()::versionsWith).anyMatch(it -> call.sees(it.subject()))
                || call.isReferenced(it -> schemas.contains(it.schema()))) {
            return;
        }
        SubjectVersion hidden =
                schemas.stream().flatMap(call.state()::versionsWith).findFirst().orElseThrow(() -> notFound(call));
        // The denial is audited with the topic's name, but the error must not reveal that name to the client.
        if (!call.rights().may(RegistryRights.Operation.DESCRIBE, SubjectName.topicOf(hidden.subject()))) {
            throw RegistryError.FORBIDDEN.because("Reading schema "
                    + call.places().get(0) + " needs the permission DESCRIBE on the topic of a subject that has it");
        }
    }

    private static RegistryException notFound(RegistryCall call) {
        return RegistryError.SCHEMA_NOT_FOUND.because("Schema " + call.places().get(0) + " not found");
    }
}
