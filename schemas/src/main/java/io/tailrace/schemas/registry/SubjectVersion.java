// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

/**
 * One version of a subject.
 *
 * @param subject with its context, unless that is the default one
 * @param deleted whether it is soft-deleted
 * @param timeMs the timestamp of the version's last record in {@code _schemas}
 */
public record SubjectVersion(String subject, int version, StoredSchema schema, boolean deleted, long timeMs) {

    SubjectVersion softDeleted() {
        return new SubjectVersion(subject, version, schema, true, timeMs);
    }

    /** Whether its schema names the other version as a reference. */
    boolean refersTo(SubjectVersion other) {
        return schema.references().stream()
                .anyMatch(it -> it.version() == other.version
                        && SubjectName.in(schema.context(), it.subject()).equals(other.subject));
    }

    /** Describes this version for error messages. */
    String label() {
        return "version " + version + " of subject '" + subject + "'";
    }
}
