// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.command.Commands;
import io.tailrace.support.Minio;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** In a bucket with versions, MinIO keeps listing a folder whose objects were all deleted. */
class DeletedFoldersIT {

    @TempDir
    Path dir;

    @Test
    void theListsOfBothStoresLeaveOutAFolderWithOnlyDeleteMarkers() throws Exception {
        String backup = "20261225c41f09e7-5d02b6aa";
        String tiered = "tiered-" + new Uuid(1, 1);
        try (Minio minio = Minio.start(dir.resolve("minio"))) {
            minio.createBucket("bucket");
            minio.enableVersions("bucket");
            for (String key : List.of(String.join("/", backup, "points", "a"), String.join("/", tiered, "marker"))) {
                minio.put("bucket", key, new byte[1]);
                minio.delete("bucket", key);
            }

            assertThat(run(minio.settings("remote.storage", "bucket"), "tiering", "list"))
                    .doesNotContain(tiered)
                    .endsWith("exit 0");
            assertThat(run(
                            minio.settings("backup", "bucket"),
                            "restore",
                            "--list",
                            "-o",
                            "backup.secret=" + Backups.SECRET))
                    .doesNotContain(backup)
                    .containsIgnoringCase("no backup");
        }
    }

    private String run(Map<String, String> settings, String... command) {
        List<String> words = new ArrayList<>(List.of(command));
        words.addAll(List.of("-o", "log.dirs=" + dir.resolve("data")));
        settings.forEach((key, value) -> words.addAll(List.of("-o", key + "=" + value)));
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        int code = Commands.run(out, out, words.toArray(String[]::new));
        return printed.toString(UTF_8) + "exit " + code;
    }
}
