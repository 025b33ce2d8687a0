// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import java.util.Arrays;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.SchemaCompatibility.Incompatibility;

/** Applies Apache Avro's rules of schema resolution, and rewrites its findings so that they name the field. */
final class AvroComparison {

    private final SchemaComparison comparison;
    private final Set<List<String>> explained = new HashSet<>();
    private long work;

    AvroComparison(SchemaComparison comparison) {
        this.comparison = comparison;
    }

    void compare(Schema reader, Schema writer) {
        work = weight(reader, new IdentityHashMap<>()) + weight(writer, new IdentityHashMap<>());
        try {
            compare(reader, writer, "");
        } catch (AvroRuntimeException ambiguous) {
            // A field's name and one of its aliases each match a field of the writer.
            comparison.report("", "the reader's aliases are ambiguous: " + ambiguous.getMessage());
        }
    }

    /**
     * Estimates the work of Avro's compatibility check in advance, because the check cannot be interrupted. Avro lists
     * a problem once for each path to it, and tries all pairs of union branches.
     */
    private static long weight(Schema schema, IdentityHashMap<Schema, Long> known) {
        Long earlier = known.putIfAbsent(schema, 1L);
        if (earlier != null) {
            return earlier;
        }
        List<Schema> parts =
                switch (schema.getType()) {
                    case RECORD ->
                        schema.getFields().stream().map(Schema.Field::schema).toList();
                    case UNION -> schema.getTypes();
                    case ARRAY -> List.of(schema.getElementType());
                    case MAP -> List.of(schema.getValueType());
                    default -> List.of();
                };
        long weight = 1 + (schema.isUnion() ? (long) parts.size() * parts.size() : 0);
        for (Schema part : parts) {
            weight = Math.min(weight + weight(part, known), SchemaComparison.MAX_STEPS);
        }
        known.put(schema, weight);
        return weight;
    }

    private void compare(Schema reader, Schema writer, String outerPath) {
        comparison.spend(work);
        for (Incompatibility found : SchemaCompatibility.checkReaderWriterCompatibility(reader, writer)
                .getResult()
                .getIncompatibilities()) {
            String path = path(outerPath, reader, found.getLocation());
            Schema read = found.getReaderFragment();
            Schema written = found.getWriterFragment();
            switch (found.getType()) {
                case READER_FIELD_MISSING_DEFAULT_VALUE ->
                    comparison.report(path, "the reader has no default value, and the writer lacks the field");
                case MISSING_ENUM_SYMBOLS ->
                    comparison.report(
                            path, "the reader's enum lacks the symbols " + found.getMessage() + " and has no default");
                case FIXED_SIZE_MISMATCH ->
                    comparison.report(
                            path,
                            "the reader's size is " + read.getFixedSize() + ", the writer's is "
                                    + written.getFixedSize());
                case NAME_MISMATCH ->
                    comparison.report(
                            path,
                            "the reader's type is named " + read.getFullName() + ", the writer's "
                                    + written.getFullName() + "; add an alias");
                case MISSING_UNION_BRANCH -> explainUnion(read, writtenBranch(found), path);
                default -> reportTypes(read, written, path);
            }
        }
    }

    /**
     * Returns the writer's type that the reader's union cannot read. If the writer has a union too, the problem's
     * location ends with the index of that branch.
     */
    private static Schema writtenBranch(Incompatibility found) {
        Schema written = found.getWriterFragment();
        String last = found.getLocation().substring(found.getLocation().lastIndexOf('/') + 1);
        return written.isUnion() ? written.getTypes().get(Integer.parseInt(last)) : written;
    }

    /**
     * Reports why a union cannot read the writer's type. Avro says only that no branch fits, so this also compares the
     * branch that has the name of the writer's type.
     */
    private void explainUnion(Schema union, Schema written, String path) {
        Integer branch = union.getIndexNamed(written.getFullName());
        if (branch != null && explained.size() < 8 && explained.add(List.of(written.getFullName(), path))) {
            compare(union.getTypes().get(branch), written, path);
        }
        comparison.report(path, "no branch of the reader's union can read the writer's " + written.getFullName());
    }

    private void reportTypes(Schema read, Schema written, String path) {
        comparison.report(
                path, "the reader's " + read.getFullName() + " cannot read the writer's " + written.getFullName());
    }

    /** Converts a location such as {@code /fields/2/type/items} to field names. */
    private static String path(String outerPath, Schema reader, String location) {
        String path = outerPath;
        Schema at = reader;
        Iterator<String> steps = Arrays.asList(location.split("/", -1)).iterator();
        while (steps.hasNext()) {
            switch (steps.next()) {
                case "fields" -> {
                    Schema.Field field = at.getFields().get(Integer.parseInt(steps.next()));
                    path = SchemaComparison.child(path, field.name());
                    at = field.schema();
                }
                case "items" -> at = at.getElementType();
                case "values" -> at = at.getValueType();
                default -> {}
            }
        }
        return path;
    }
}
