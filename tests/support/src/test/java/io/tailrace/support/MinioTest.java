// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
class MinioTest {

    @Test
    void keepsObjectsAcrossAPauseAndARestart(@TempDir Path directory) throws Exception {
        try (Minio minio = Minio.start(directory)) {
            minio.createBucket("bucket");
            minio.put("bucket", "a/b c+d", new byte[] {1, 2});
            minio.put("bucket", "removed", new byte[] {3});
            minio.pause();
            minio.resume();
            minio.delete("bucket", "removed");
            minio.stop();
            assertThatThrownBy(() -> minio.list("bucket")).isInstanceOf(IOException.class);

            minio.startAgain();

            assertThat(minio.list("bucket")).isEqualTo(Map.of("a/b c+d", 2L));
            assertThat(minio.get("bucket", "a/b c+d")).containsExactly(1, 2);
        }
    }
}
