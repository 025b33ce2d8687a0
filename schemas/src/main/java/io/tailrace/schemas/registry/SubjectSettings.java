// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.schemas.CompatibilityCheck;
import io.tailrace.schemas.SchemaType;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;

/** The configuration and mode that apply to a subject: its own, else those of its context, else those of {@code :.__GLOBAL:}. */
record SubjectSettings(RegistryState state, String subject) {

    static final String LEVEL = "compatibilityLevel";
    static final String NORMALIZE = "normalize";
    static final String POLICY = "compatibilityPolicy";
    static final String GROUP = "compatibilityGroup";
    static final String PROVE = "proveCompatibility";
    static final String VALIDATE = "validateNewSchemas";
    static final String VALIDATE_FIELDS = "validateFields";
    static final String ALIAS = "alias";

    private static final String ALL_CONTEXTS = ":.__GLOBAL:";

    enum Mode {
        READWRITE,
        READONLY,
        /** Read-only for all subjects in this scope, even those that have a mode of their own. */
        READONLY_OVERRIDE,
        IMPORT
    }

    /** Returns the scopes from which the subject gets its settings, the widest first. */
    private Stream<String> scopes() {
        return Stream.of(ALL_CONTEXTS, SubjectName.in(SubjectName.contextOf(subject), ""), subject);
    }

    Optional<ObjectNode> ownConfig() {
        return config(subject);
    }

    private Optional<ObjectNode> config(String scope) {
        return state.value(RecordKey.config(scope)).map(RegistryJson::parse).map(config -> {
            config.properties().removeIf(field -> field.getValue().isNull());
            return config.without("subject");
        });
    }

    /** Returns the effective configuration. Each field comes from the narrowest scope that sets it. */
    ObjectNode config() {
        ObjectNode merged = RegistryJson.object().put(LEVEL, CompatibilityLevel.BACKWARD.name());
        scopes().forEach(scope -> config(scope).ifPresent(merged::setAll));
        return merged;
    }

    CompatibilityLevel level() {
        return CompatibilityLevel.named(config().path(LEVEL).asText());
    }

    boolean isSet(String flag) {
        return config().path(flag).asBoolean();
    }

    CompatibilityCheck newCheck() {
        return new CompatibilityCheck(config().path(POLICY).asText().equals("LENIENT"), isSet(PROVE));
    }

    /**
     * Returns true if new schemas of this type are checked against their specification. By default only JSON Schemas
     * are, as in Confluent's registry.
     */
    boolean validates(SchemaType type) {
        return config().path(VALIDATE).asBoolean(type == SchemaType.JSON);
    }

    /** Returns true if new versions get default or overriding metadata or rules. */
    boolean addsToContract() {
        ObjectNode config = config();
        return DataContract.SETTINGS.stream()
                .anyMatch(name -> !config.path(name).isEmpty());
    }

    Optional<Mode> ownMode() {
        return mode(subject);
    }

    /**
     * Returns the mode that is set on a scope, if any. An unknown mode, which another registry may have written, counts
     * as read-only.
     */
    private Optional<Mode> mode(String scope) {
        return state.value(RecordKey.mode(scope))
                .map(value -> modeNamed(RegistryJson.parse(value).path("mode").asText())
                        .orElse(Mode.READONLY));
    }

    static Optional<Mode> modeNamed(String name) {
        return Arrays.stream(Mode.values())
                .filter(it -> it.name().equalsIgnoreCase(name))
                .findFirst();
    }

    Mode mode() {
        return scopes().flatMap(scope -> mode(scope).stream())
                .reduce(Mode.READWRITE, (wider, narrower) -> wider == Mode.READONLY_OVERRIDE ? wider : narrower);
    }

    void requireWritable() {
        if (mode() == Mode.READONLY || mode() == Mode.READONLY_OVERRIDE) {
            throw RegistryError.NOT_PERMITTED.because(
                    (subject.isEmpty() ? "The registry" : "Subject '" + subject + "'") + " is in read-only mode");
        }
    }
}
