// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;

/** {@code tailrace version}: prints the versions of Tailrace and the JVM. */
@Command(name = "version", description = "Print the version.")
public final class VersionCommand implements Runnable {

    /** The same text for {@code --version}. */
    public static final class Provider implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {version()};
        }
    }

    @Override
    public void run() {
        System.out.println(version());
    }

    /** Returns the versions of Tailrace, with its commit, and of the JVM. */
    static String version() {
        String ours =
                Objects.requireNonNullElse(VersionCommand.class.getPackage().getImplementationVersion(), "development");
        // Outside a git repository, the build leaves the commit placeholder unexpanded.
        return "tailrace " + ours.replaceFirst(" commit \\$\\{.*", "") + " (Java " + Runtime.version() + ")";
    }
}
