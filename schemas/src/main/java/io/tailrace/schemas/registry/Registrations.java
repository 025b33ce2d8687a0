// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Requests with a schema in their body: register, look up, check compatibility. */
final class Registrations {

    /** The highest ids of all contexts must fit into one record. */
    private static final int MAX_CONTEXTS = 1_000;

    private Registrations() {}

    static RegistryDecision register(RegistryCall call) {
        call.require(RegistryRights.Operation.WRITE);
        String subject = call.subject();
        SubjectName.check(subject);
        if (SubjectName.plain(subject).isEmpty()) {
            throw RegistryError.INVALID_SUBJECT.because("'" + subject + "' names a context, and no subject in it");
        }
        ObjectNode body = call.body();
        SchemaOffer offer = SchemaOffer.of(call, body);
        int id = RegistryJson.integer(body, "id");
        int version = RegistryJson.integer(body, "version");
        List<SubjectVersion> candidates = call.state().liveVersions(subject).stream()
                .filter(it -> (id <= 0 || it.schema().id() == id) && (version <= 0 || it.version() == version))
                .toList();
        Optional<SubjectVersion> known = offer.findIn(call, candidates);
        if (known.isPresent()) {
            return RegistryDecision.respond(SchemaBodies.registered(call, known.get()));
        }
        call.settings().requireWritable();
        Set<String> contexts = call.state().highestIds().keySet();
        if (contexts.size() >= MAX_CONTEXTS && !contexts.contains(SubjectName.contextOf(subject))) {
            throw RegistryError.NOT_PERMITTED.because("The registry has its limit of " + MAX_CONTEXTS + " contexts");
        }
        SubjectVersion added = call.settings().mode() == SubjectSettings.Mode.IMPORT
                ? imported(call, offer, id, version)
                : checked(call, offer, id, version);
        RegistryRecord record = RecordReplay.recordOf(added);
        call.requireRoom(record);
        return RegistryDecision.change(
                "REGISTER_SCHEMA", subject, List.of(record), SchemaBodies.registered(call, added));
    }

    private static SubjectVersion checked(RegistryCall call, SchemaOffer offer, int id, int version) {
        String subject = call.subject();
        if (id > 0) {
            throw RegistryError.NOT_PERMITTED.because(
                    "Subject '" + subject + "' is not in import mode, so the request must not have an id");
        }
        int next = nextVersion(call);
        if (version > 0 && version != next) {
            throw RegistryError.INVALID_SCHEMA.because(
                    "The request has the version " + version + ", and the next version is " + next);
        }
        offer.validate(call);
        CompatibilityLevel level = call.settings().level();
        List<String> problems = level.problems(call, offer, call.state().liveVersions(subject));
        if (!problems.isEmpty()) {
            throw RegistryError.INCOMPATIBLE.because(
                    "Schema being registered is incompatible with an earlier schema for subject \"" + subject
                            + "\" at level " + level + ". " + String.join("; ", problems));
        }
        return new SubjectVersion(subject, next, storedOrNew(call, offer), false, 0);
    }

    /** Equal schemas share an id in all subjects of a context. */
    private static StoredSchema storedOrNew(RegistryCall call, SchemaOffer offer) {
        String context = SubjectName.contextOf(call.subject());
        UUID guid = offer.content().guid();
        return call.state().byGuid(guid).stream()
                .filter(it -> it.context().equals(context) && it.content().equals(offer.content()))
                .findFirst()
                .orElseGet(() -> {
                    int id = after(call.state().highestIds().getOrDefault(context, 0), "id");
                    return new StoredSchema(context, id, guid, offer.content());
                });
    }

    private static SubjectVersion imported(RegistryCall call, SchemaOffer offer, int id, int wantedVersion) {
        String subject = call.subject();
        if (id <= 0) {
            throw RegistryError.NOT_PERMITTED.because(
                    "Subject '" + subject + "' is in import mode, so the request must have an id");
        }
        String context = SubjectName.contextOf(subject);
        SchemaContent content = offer.content();
        StoredSchema schema = call.state()
                .inContext(context, id)
                .orElseGet(() -> new StoredSchema(context, id, content.guid(), content));
        if (!schema.content().equals(content) && !schema.content().equals(offer.sent())) {
            throw RegistryError.NOT_PERMITTED.because("The id " + id + " belongs to another schema");
        }
        int version = wantedVersion > 0 ? wantedVersion : nextVersion(call);
        if (call.state()
                .version(subject, version)
                .filter(it -> it.schema() != schema)
                .isPresent()) {
            throw RegistryError.NOT_PERMITTED.because(
                    "Version " + version + " of subject '" + subject + "' has another schema");
        }
        return new SubjectVersion(subject, version, schema, false, 0);
    }

    /** Soft-deleted versions count. */
    private static int nextVersion(RegistryCall call) {
        List<SubjectVersion> all = call.state().versions(call.subject());
        return all.isEmpty() ? 1 : after(all.getLast().version(), "version");
    }

    private static int after(int highest, String what) {
        if (highest == Integer.MAX_VALUE) {
            throw RegistryError.NOT_PERMITTED.because("The highest possible " + what + " is in use");
        }
        return highest + 1;
    }

    static RegistryDecision lookUp(RegistryCall call) {
        call.require(RegistryRights.Operation.DESCRIBE);
        List<SubjectVersion> versions = call.versions(call.flag("deleted"));
        SubjectVersion found = SchemaOffer.of(call, call.body())
                .findIn(call, versions)
                .orElseThrow(() ->
                        RegistryError.SCHEMA_NOT_FOUND.because("Schema not found in subject '" + call.subject() + "'"));
        return RegistryDecision.respond(SchemaBodies.version(call, found));
    }

    /** Compares as a registration would. */
    static RegistryDecision checkSubject(RegistryCall call) {
        call.require(RegistryRights.Operation.DESCRIBE);
        return check(call, call.state().liveVersions(call.subject()));
    }

    static RegistryDecision checkVersion(RegistryCall call) {
        call.require(RegistryRights.Operation.DESCRIBE);
        if (!call.state().liveVersions(call.subject()).isEmpty()) {
            return check(call, List.of(call.find(false)));
        }
        if (call.version() != RegistryCall.LATEST) {
            throw call.versionNotFound();
        }
        return check(call, List.of());
    }

    private static RegistryDecision check(RegistryCall call, List<SubjectVersion> earlier) {
        SchemaOffer offer = SchemaOffer.of(call, call.body());
        offer.validate(call);
        List<String> problems = call.settings().level().problems(call, offer, earlier);
        ObjectNode result = RegistryJson.object().put("is_compatible", problems.isEmpty());
        if (call.flag("verbose")) {
            ArrayNode messages = result.putArray("messages");
            problems.forEach(messages::add);
        }
        return RegistryDecision.respond(result);
    }
}
