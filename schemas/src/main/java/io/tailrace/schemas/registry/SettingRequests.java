// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Handles the requests to {@code /config} and {@code /mode}, for a subject or a whole context. */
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
        if (changes.isEmpty()) {
            return RegistryDecision.respond(changes);
        }
        checkAlias(call, changes.path(SubjectSettings.ALIAS).asText());
        ObjectNode config = named(call);
        call.settings().ownConfig().ifPresent(config::setAll);
        changes.properties()
                .forEach(it -> config.set(
                        it.getKey().equals(COMPATIBILITY) ? SubjectSettings.LEVEL : it.getKey(), it.getValue()));
        // An empty text or object removes its setting.
        config.properties()
                .removeIf(it -> it.getValue().isObject()
                        ? it.getValue().isEmpty()
                        : it.getValue().asText("-").isEmpty());
        return store(call, "SET_SCHEMA_CONFIG", RecordKey.config(call.subject()).with(config), changes);
    }

    private static ObjectNode changes(ObjectNode body) {
        ObjectNode changes = RegistryJson.object();
        for (Map.Entry<String, JsonNode> field : body.properties()) {
            String name = field.getKey();
            JsonNode value = field.getValue();
            if (value.isNull()) {
                continue;
            }
            switch (name) {
                case COMPATIBILITY ->
                    changes.put(
                            COMPATIBILITY,
                            CompatibilityLevel.named(RegistryJson.string(body, name))
                                    .name());
                case SubjectSettings.LEVEL ->
                    changes.putIfAbsent(
                            COMPATIBILITY,
                            TextNode.valueOf(CompatibilityLevel.named(RegistryJson.string(body, name))
                                    .name()));
                case SubjectSettings.NORMALIZE,
                        SubjectSettings.PROVE,
                        SubjectSettings.VALIDATE,
                        SubjectSettings.VALIDATE_FIELDS ->
                    changes.put(name, flag(name, RegistryJson.string(body, name)));
                case SubjectSettings.ALIAS, SubjectSettings.GROUP -> changes.put(name, RegistryJson.string(body, name));
                case SubjectSettings.POLICY ->
                    policy(RegistryJson.string(body, name)).ifPresent(policy -> changes.put(name, policy));
                case "subject" -> {} // ignored, because the path names the subject
                default -> {
                    if (DataContract.SETTINGS.contains(name)) {
                        require(value.isObject(), "The setting '" + name + "' must be an object");
                        changes.set(name, RegistryJson.canonical(value));
                    } else {
                        // Clients send all settings that they know, even unused ones. So an unsupported setting is
                        // accepted if its value is empty or false.
                        boolean isEmpty = value.isContainerNode()
                                ? value.isEmpty()
                                : value.asText().isEmpty() || value.asText().equals("false");
                        require(isEmpty, "This registry does not support the setting '" + name + "'");
                    }
                }
            }
        }
        return changes;
    }

    private static boolean flag(String name, String value) {
        require(
                value.equalsIgnoreCase("true") || value.equalsIgnoreCase("false"),
                "The setting '" + name + "' must be true or false");
        return Boolean.parseBoolean(value);
    }

    private static Optional<String> policy(String value) {
        String policy = value.toUpperCase(Locale.ROOT);
        require(List.of("", "STRICT", "LENIENT").contains(policy), "The compatibilityPolicy must be STRICT or LENIENT");
        return policy.isEmpty() ? Optional.empty() : Optional.of(policy);
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw RegistryError.INVALID_COMPATIBILITY.because(message);
        }
    }

    /** An alias leads other clients' requests to its target, so whoever sets it needs all rights on that. */
    private static void checkAlias(RegistryCall call, String alias) {
        if (alias.isEmpty()) {
            return;
        }
        require(!isOfContext(call), "Only a subject can be an alias");
        String target = SubjectName.in(SubjectName.contextOf(call.subject()), alias);
        SubjectName.check(target);
        require(!SubjectName.plain(target).isEmpty(), "An alias must name a subject");
        for (RegistryRights.Operation operation : RegistryRights.Operation.values()) {
            call.require(operation, target);
        }
    }

    /** Deletes the configuration of a subject or context. The response has the configuration that applied before. */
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

    /** Deletes the mode of a subject or context. The response has the mode that applied before. */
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

    /**
     * Returns a new JSON object with the request's subject, if any. The caller adds the fields of a CONFIG or MODE
     * record.
     */
    private static ObjectNode named(RegistryCall call) {
        return call.subject().isEmpty()
                ? RegistryJson.object()
                : RegistryJson.object().put("subject", call.subject());
    }

    /**
     * Checks that the client may read the settings. Returns true if the response should include settings inherited from
     * the context or the whole registry.
     */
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
