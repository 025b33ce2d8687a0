// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaReference;
import io.tailrace.schemas.SchemaType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The schema in the body of a request, parsed.
 *
 * @param sent with the client's text
 * @param content with the text that would be stored
 */
record SchemaOffer(SchemaContent sent, SchemaContent content, ParsedSchema parsed, boolean isNormalized) {

    /** How many of a subject's newest versions are parsed to find a schema that is stored in another form. */
    private static final int MAX_PARSED_VERSIONS = 100;

    /** Parses without validation: a client must be able to find an old schema that is invalid today. */
    static SchemaOffer of(RegistryCall call, JsonNode body) {
        SchemaContent read = SchemaContent.of(body);
        String context = SubjectName.contextOf(call.subject());
        boolean normalize =
                call.flag(SubjectSettings.NORMALIZE) || call.settings().normalizes();
        List<SchemaReference> references = new ArrayList<>();
        read.references().forEach(reference -> references.add(resolve(call, context, reference)));
        SchemaContent sent = read.with(read.text(), references);
        ParsedSchema parsed = ParsedSchemas.parse(call.state(), context, sent, false);
        SchemaContent content = normalize
                ? sent.with(parsed.normalizedText(), sorted(references))
                : sent.with(parsed.text(), references);
        return new SchemaOffer(sent, content, parsed, normalize);
    }

    /** Replaces the version -1 by the latest one. */
    private static SchemaReference resolve(RegistryCall call, String context, SchemaReference reference) {
        String subject = SubjectName.in(context, reference.subject());
        List<SubjectVersion> live = call.state().liveVersions(subject);
        int version = reference.version() == RegistryCall.LATEST && !live.isEmpty()
                ? live.getLast().version()
                : reference.version();
        call.requireReadable(subject, version);
        return new SchemaReference(reference.name(), reference.subject(), version);
    }

    private static List<SchemaReference> sorted(List<SchemaReference> references) {
        return references.stream()
                .distinct()
                .sorted(Comparator.comparing(SchemaReference::name))
                .toList();
    }

    /** Rejects a schema that must not be stored as a new one. */
    void validate(RegistryCall call) {
        String context = SubjectName.contextOf(call.subject());
        for (SchemaReference reference : sent.references()) {
            List<SubjectVersion> live = call.state().liveVersions(SubjectName.in(context, reference.subject()));
            if (live.stream().noneMatch(target -> target.version() == reference.version())) {
                throw ParsedSchemas.missing(reference);
            }
        }
        ParsedSchemas.parse(call.state(), context, sent, true);
    }

    /** Returns the newest of these versions that has this schema. */
    Optional<SubjectVersion> findIn(RegistryCall call, List<SubjectVersion> versions) {
        List<SubjectVersion> newestFirst = versions.reversed();
        return newestFirst.stream()
                .filter(it -> it.schema().content().equals(content)
                        || it.schema().content().equals(sent))
                .findFirst()
                .or(() -> newestFirst.stream()
                        .limit(MAX_PARSED_VERSIONS)
                        .filter(it -> isOtherFormOf(call, it.schema()))
                        .findFirst());
    }

    /** Another registry may have printed the stored text. A request without metadata or rules matches a schema that has some. */
    private boolean isOtherFormOf(RegistryCall call, StoredSchema schema) {
        SchemaContent stored = schema.content();
        boolean isInlined = stored.type() == SchemaType.AVRO
                && content.references().isEmpty()
                && !stored.references().isEmpty();
        if (stored.type() != content.type()
                || !(isInlined || sorted(stored.references()).equals(sorted(content.references())))
                || !(content.metadata().isEmpty() || content.metadata().equals(stored.metadata()))
                || !(content.ruleSet().isEmpty() || content.ruleSet().equals(stored.ruleSet()))) {
            return false;
        }
        try {
            ParsedSchema other = call.parsed().get(call.state(), schema);
            if (isInlined) {
                return other.inlinedText().equals(parsed.inlinedText());
            }
            return isNormalized || isDescriptor()
                    ? other.normalizedText().equals(parsed.normalizedText())
                    : other.text().equals(content.text());
        } catch (RegistryException unusable) {
            return false; // the offered schema parses, so it is another one
        }
    }

    /** A descriptor in base64 has full type names, whatever its source file had. Only its normal form matches the text of that file. */
    private boolean isDescriptor() {
        return sent.type() == SchemaType.PROTOBUF && sent.text().indexOf(' ') < 0;
    }
}
