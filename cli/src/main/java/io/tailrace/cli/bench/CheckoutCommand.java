// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.bench;

import io.tailrace.cli.parser.CommandSpec;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;

/** A subcommand of {@code tailrace bench} in the module {@code bench/drivers}, which no node ships. */
public interface CheckoutCommand {

    /** The system property in which the launcher of a checkout names the classes of that module. */
    String CLASSES_PROPERTY = "tailrace.bench.drivers";

    CommandSpec spec();

    /**
     * Returns the commands, or none in an installed node. Their classes are not on the class path, because the bench
     * starts its own nodes with that path, and their class archive would not fit it.
     */
    static List<CommandSpec> load() throws IOException {
        String classes = System.getProperty(CLASSES_PROPERTY);
        URL[] path = classes == null
                ? new URL[0]
                : new URL[] {Path.of(classes).toUri().toURL()};
        ClassLoader loader = new URLClassLoader(path, CheckoutCommand.class.getClassLoader());
        return ServiceLoader.load(CheckoutCommand.class, loader).stream()
                .map(command -> command.get().spec())
                .toList();
    }
}
