// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support.gate;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The source of a class of the tests.
 *
 * @param path relative to the repository
 */
record TestClass(String path, String text) {

    private static final Pattern SMOKE = Pattern.compile("(?m)^@Tag\\(\"smoke\"\\)");
    private static final Pattern OPTIONAL = Pattern.compile(
            "(?m)^@(Tag\\(\"(foreign-clients|kafka-peer)\"|EnabledIf(SystemProperty|\\(TestOptions.IS_FULL))");
    private static final Pattern SUPERCLASS = Pattern.compile("(?m)^(?:\\w+ )*class \\w+ extends (\\w+)");

    String name() {
        return path.substring(path.lastIndexOf('/') + 1, path.length() - ".java".length());
    }

    boolean isIntegrationTest() {
        return path.endsWith("IT.java");
    }

    /** A subject is any part of a package's name. */
    boolean isOfSubject(String subject) {
        return path.substring(path.indexOf("/src/test/java/") + "/src/test/java".length())
                .contains("/" + subject + "/");
    }

    boolean isSmoke() {
        return SMOKE.matcher(text).find();
    }

    /** Returns true if {@code mvn verify -Pcluster} does not run this class, because it needs a profile or an option. */
    boolean isOptional() {
        return OPTIONAL.matcher(text).find();
    }

    Optional<String> superclass() {
        return SUPERCLASS.matcher(text).results().findFirst().map(match -> match.group(1));
    }
}
