// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The JVM ignores a compile command that matches no class, so a renamed package would silently lose its flag. */
@Tag("slow")
final class JvmFlagsTest {

    private static final Pattern NAME = Pattern.compile("io\\.tailrace\\.[\\w.$]+");

    @Test
    void flagsNameExistingPackagesAndClasses() {
        List<String> prefixes = Sources.all().stream()
                .filter(source -> source.isIn("bin/jvm/"))
                .flatMap(source -> source.lines().stream())
                .flatMap(line -> NAME.matcher(line).results())
                .map(MatchResult::group)
                .toList();
        List<String> classes =
                DependencyRulesTest.CLASSES.stream().map(JavaClass::getName).toList();

        assertThat(prefixes).isNotEmpty().allMatch(prefix -> classes.stream().anyMatch(it -> it.startsWith(prefix)));
    }
}
