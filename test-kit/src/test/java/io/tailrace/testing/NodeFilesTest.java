// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NodeFilesTest {

    @Test
    void theSecondOfTwoTestsThatUnpackAtOnceUsesTheFilesOfTheFirst(@TempDir Path cache) throws IOException {
        Path home = cache.resolve("node");
        for (String name : List.of("first", "second")) {
            Path fresh = Files.createDirectory(cache.resolve(name));
            Files.writeString(fresh.resolve(NodeFiles.MAIN_JAR), name);

            NodeFiles.publish(fresh, home);

            assertThat(fresh).doesNotExist();
        }
        assertThat(home.resolve(NodeFiles.MAIN_JAR)).hasContent("first");
    }
}
