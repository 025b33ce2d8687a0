// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.IntNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Soft deletion hides versions and keeps their ids readable. Permanent deletion may follow; it never frees an id. */
final class SubjectDeletions {

    private SubjectDeletions() {}

    static RegistryDecision subject(RegistryCall call) {
        call.require(RegistryRights.Operation.DELETE);
        String subject = call.subject();
        List<SubjectVersion> all = call.versions(true);
        List<SubjectVersion> live = call.state().liveVersions(subject);
        call.settings().requireWritable();
        if (call.flag("permanent")) {
            if (!live.isEmpty()) {
                throw RegistryError.SUBJECT_NOT_SOFT_DELETED.because(
                        "Subject '" + subject + "' must be soft-deleted first: delete it without permanent=true");
            }
            return RegistryDecision.change("DELETE_SUBJECT_PERMANENTLY", subject, remove(call, all), numbers(all));
        }
        if (live.isEmpty()) {
            throw RegistryError.SUBJECT_SOFT_DELETED.because(
                    "Subject '" + subject + "' is soft-deleted. Set permanent=true to delete it permanently");
        }
        requireUnreferenced(call, live, false);
        List<RegistryRecord> records = new ArrayList<>();
        records.add(RecordKey.deletion(subject)
                .with(RegistryJson.object()
                        .put("subject", subject)
                        .put("version", all.getLast().version())));
        records.addAll(withoutSettings(call));
        return RegistryDecision.change("DELETE_SUBJECT", subject, records, numbers(live));
    }

    static RegistryDecision version(RegistryCall call) {
        call.require(RegistryRights.Operation.DELETE);
        boolean permanent = call.flag("permanent");
        SubjectVersion version = call.find(permanent || call.version() != RegistryCall.LATEST);
        IntNode number = IntNode.valueOf(version.version());
        call.settings().requireWritable();
        if (permanent) {
            if (!version.deleted()) {
                throw RegistryError.VERSION_NOT_SOFT_DELETED.because(
                        "The " + version.label() + " must be soft-deleted first: delete it without permanent=true");
            }
            return RegistryDecision.change(
                    "DELETE_VERSION_PERMANENTLY", call.subject(), remove(call, List.of(version)), number);
        }
        if (version.deleted()) {
            throw RegistryError.VERSION_SOFT_DELETED.because(
                    "The " + version.label() + " is soft-deleted. Set permanent=true to delete it permanently");
        }
        requireUnreferenced(call, List.of(version), false);
        List<RegistryRecord> records = new ArrayList<>();
        records.add(RecordReplay.recordOf(version.softDeleted()));
        if (call.state().liveVersions(call.subject()).size() == 1) {
            records.addAll(withoutSettings(call));
        }
        return RegistryDecision.change("DELETE_VERSION", call.subject(), records, number);
    }

    /** The highest ids come first: compaction may remove the schemas as soon as their tombstones are in the log. */
    private static List<RegistryRecord> remove(RegistryCall call, List<SubjectVersion> versions) {
        requireUnreferenced(call, versions, true);
        List<RegistryRecord> records = new ArrayList<>();
        records.add(RecordReplay.highestIds(call.state()));
        versions.forEach(it -> records.addAll(RecordKey.of(it).tombstones(call.state())));
        if (versions.size() == call.state().versions(call.subject()).size()) {
            records.addAll(tombstonesIfPresent(call, RecordKey.deletion(call.subject())));
        }
        return records;
    }

    /** A subject loses its configuration and mode with its last version. */
    private static List<RegistryRecord> withoutSettings(RegistryCall call) {
        return Stream.of(RecordKey.config(call.subject()), RecordKey.mode(call.subject()))
                .flatMap(key -> tombstonesIfPresent(call, key).stream())
                .toList();
    }

    private static List<RegistryRecord> tombstonesIfPresent(RegistryCall call, RecordKey key) {
        return call.state().value(key).isPresent() ? key.tombstones(call.state()) : List.of();
    }

    /** A soft-deleted schema still decodes records, so its references must not be deleted permanently. */
    private static void requireUnreferenced(RegistryCall call, List<SubjectVersion> targets, boolean permanent) {
        List<SubjectVersion> users = call.state()
                .allVersions()
                .filter(it -> !it.schema().references().isEmpty() && (permanent || !it.deleted()))
                .filter(it -> targets.stream().anyMatch(it::refersTo) && !targets.contains(it))
                .toList();
        if (!users.isEmpty()) {
            SubjectVersion user = users.getFirst();
            throw RegistryError.REFERENCED.because("Subject '" + call.subject() + "' is referenced by "
                    + (call.sees(user.subject()) ? user.label() : user.schema().toString()) + "; delete that"
                    + (permanent ? " permanently first" : " first"));
        }
    }

    private static ArrayNode numbers(List<SubjectVersion> versions) {
        ArrayNode numbers = RegistryJson.array();
        versions.forEach(it -> numbers.add(it.version()));
        return numbers;
    }
}
