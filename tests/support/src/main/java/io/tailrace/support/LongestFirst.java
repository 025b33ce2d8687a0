// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import io.tailrace.support.gate.ClassTable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.Comparator;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.ClassOrdererContext;

/** Starts the costliest test classes first, so that none of them runs alone at the end. Classes without a cost keep their order. */
public final class LongestFirst implements ClassOrderer {

    private final ClassTable table;

    public LongestFirst() {
        try {
            table = new ClassTable(Files.readAllLines(Golden.REPOSITORY.resolve(ClassTable.FILE)));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    @Override
    public void orderClasses(ClassOrdererContext context) {
        context.getClassDescriptors()
                .sort(Comparator.comparingInt(
                        test -> -table.cpuSeconds(test.getTestClass().getSimpleName())));
    }
}
