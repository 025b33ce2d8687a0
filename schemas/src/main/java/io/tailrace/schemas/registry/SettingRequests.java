// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** {@code /config} and {@code /mode}, of a subject or a whole context. */
final class SettingRequests {

    private static final String MODE = "mode";
    private static final String COMPATIBILITY = "compatibility";

    private SettingRequests() {}

    static RegistryDecision config(RegistryCall call) {
        return RegistryDecision.respond(
                readsInherited(call)
                        ? call.settings().config()
                        : call.settings()
                                .ownConfig()
                                .orElseThrow(() -> RegistryError.NO_SUBJECT_CONFIG.because(
                                        "Subject '" + call.subject() + "' has no compatibility level of its own")));
    }

    /** Changes the fields that the request has, and returns them. */
    static RegistryDecision setConfig(RegistryCall call) {
        requireRightToChange(call);
        call.settings().requireWritable();
        ObjectNode changes = changes(call.body());
        ObjectNode config = named(call);
        call.settings().ownConfig().ifPresent(config::setAll);
        changes.properties()
                .forEach(it -> config.set(
                        it.getKey().equals(COMPATIBILITY) ? SubjectSettings.LEVEL : it.getKey(), it.getValue()));
        return store(call, "SET_SCHEMA_CONFIG", RecordKey.config(call.subject()).with(config), changes);
    }

    private static ObjectNode changes(ObjectNode body) {
        ObjectNode changes = RegistryJson.object();
        for (String field : List.of(SubjectSettings.LEVEL, COMPATIBILITY)) {
            if (body.hasNonNull(field)) {
                changes.put(
                        COMPATIBILITY,
                        CompatibilityLevel.named(RegistryJson.string(body, field))
                                .name());
            }
        }
        if (body.hasNonNull(SubjectSettings.NORMALIZE)) {
            changes.put(
                    SubjectSettings.NORMALIZE,
                    Boolean.parseBoolean(RegistryJson.string(body, SubjectSettings.NORMALIZE)));
        }
        String policy = RegistryJson.string(body, SubjectSettings.POLICY).toUpperCase(Locale.ROOT);
        if (policy.equals("STRICT") || policy.equals("LENIENT")) {
            changes.put(SubjectSettings.POLICY, policy);
        } else if (!policy.isEmpty()) {
            throw RegistryError.INVALID_COMPATIBILITY.because("The compatibilityPolicy must be STRICT or LENIENT");
        }
        if (changes.isEmpty()) {
            throw RegistryError.INVALID_COMPATIBILITY.because(
                    "The request must set compatibility, compatibilityPolicy or normalize");
        }
        return changes;
    }

    /** Returns the configuration that applied before. */
    static RegistryDecision deleteConfig(RegistryCall call) {
        requireRightToChange(call);
        call.settings().requireWritable();
        return remove(
                call,
                "DELETE_SCHEMA_CONFIG",
                RecordKey.config(call.subject()),
                call.settings().config());
    }

    static RegistryDecision mode(RegistryCall call) {
        return RegistryDecision.respond(modeBody(
                readsInherited(call)
                        ? call.settings().mode()
                        : call.settings()
                                .ownMode()
                                .orElseThrow(() -> RegistryError.NO_SUBJECT_MODE.because(
                                        "Subject '" + call.subject() + "' has no mode of its own"))));
    }

    static RegistryDecision setMode(RegistryCall call) {
        requireRightToChange(call);
        String name = RegistryJson.string(call.body(), MODE);
        SubjectSettings.Mode mode = SubjectSettings.modeNamed(name)
                .orElseThrow(() -> RegistryError.INVALID_MODE.because("The mode '" + name + "' is unknown; use one of "
                        + Arrays.toString(SubjectSettings.Mode.values())));
        if (mode == SubjectSettings.Mode.IMPORT) {
            call.requireCluster(); // an import chooses ids, which all subjects of the context share
            if (!call.flag("force") && call.settings().mode() != mode && hasSchemas(call)) {
                throw RegistryError.NOT_PERMITTED.because(
                        "The mode IMPORT needs force=true, because schemas are registered already");
            }
        }
        RegistryRecord record = RecordKey.mode(call.subject()).with(named(call).put(MODE, mode.name()));
        return store(call, "SET_SCHEMA_MODE", record, modeBody(mode));
    }

    private static boolean hasSchemas(RegistryCall call) {
        String scope = call.subject();
        return call.state().allVersions().anyMatch(it -> !it.deleted() && SubjectName.covers(scope, it.subject()));
    }

    /** Returns the mode that applied before. */
    static RegistryDecision deleteMode(RegistryCall call) {
        requireRightToChange(call);
        return remove(
                call,
                "DELETE_SCHEMA_MODE",
                RecordKey.mode(call.subject()),
                modeBody(call.settings().mode()));
    }

    private static ObjectNode modeBody(SubjectSettings.Mode mode) {
        return RegistryJson.object().put(MODE, mode.name());
    }

    private static RegistryDecision store(RegistryCall call, String operation, RegistryRecord record, JsonNode body) {
        SubjectName.check(call.subject());
        if (!call.subject().isEmpty()) {
            call.requireRoom(record);
        }
        return RegistryDecision.change(operation, call.subject(), List.of(record), body);
    }

    private static RegistryDecision remove(RegistryCall call, String operation, RecordKey key, JsonNode body) {
        if (call.state().value(key).isPresent()) {
            return RegistryDecision.change(operation, call.subject(), key.tombstones(call.state()), body);
        }
        if (!isOfContext(call)) {
            throw call.subjectNotFound();
        }
        return RegistryDecision.respond(body);
    }

    /** The start of a record's value. */
    private static ObjectNode named(RegistryCall call) {
        return call.subject().isEmpty()
                ? RegistryJson.object()
                : RegistryJson.object().put("subject", call.subject());
    }

    /** Checks the right to read, and returns whether wider scopes count. */
    private static boolean readsInherited(RegistryCall call) {
        if (!isOfContext(call)) {
            call.require(RegistryRights.Operation.DESCRIBE);
        }
        return call.places().isEmpty() || call.subject().isEmpty() || call.flag("defaultToGlobal");
    }

    private static void requireRightToChange(RegistryCall call) {
        if (isOfContext(call)) {
            call.requireCluster();
        } else {
            call.require(RegistryRights.Operation.ALTER_CONFIGS);
        }
    }

    private static boolean isOfContext(RegistryCall call) {
        return SubjectName.plain(call.subject()).isEmpty();
    }
}
