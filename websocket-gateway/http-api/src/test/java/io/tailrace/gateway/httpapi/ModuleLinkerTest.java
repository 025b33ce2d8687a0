// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ModuleLinkerTest {

    private static final String SCRIPT =
            """
            import { ref } from 'vue';
            import { connect } from './client.js';
            import { a } from './x/a.js';
            import { b } from './y/b.js';
            export const c = a + b;
            """;

    private static String link(String moduleA) throws IOException {
        Map<String, String> files = Map.of("main.js", SCRIPT, "x/a.js", moduleA, "y/b.js", "export const b = 1;\r\n");
        return ModuleLinker.link("main.js", path -> files.getOrDefault(path, ""));
    }

    @Test
    void includesEachModuleOnceBeforeItsUsers() throws IOException {
        assertThat(link("import { b } from '../y/b.js';\nexport const a = b;"))
                .isEqualTo(
                        """
                        import { ref } from 'vue';
                        import { connect } from './client.js';
                        const b = 1;
                        const a = b;
                        export const c = a + b;
                        """);
    }

    @Test
    void rejectsANameThatTwoModulesDeclare() {
        assertThatThrownBy(() -> link("function b() {}")).hasMessageContaining("x/a.js and y/b.js both declare b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"import { b as a } from '../y/b.js';", "import { c } from '../main.js';", "export { a };"})
    void rejectsWhatNeedsItsOwnScope(String line) {
        assertThatThrownBy(() -> link(line)).hasMessageContaining("cannot be linked");
    }
}
