// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.protocol.BackupProtocol;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Nodes and commands of 0.5.0 decide by these texts, so a new wording would break a mixed cluster. */
final class ReleasedTextsTest {
    @Test
    void theTextsOfTheBackupStay() {
        assertThat(List.of(UploadWatch.BUSY, BackupProtocol.WORKING, BackupProtocol.MISSING, BackupProtocol.DAMAGED))
                .containsExactly(
                        "the node is busy with an earlier request", "working", "Missing: ", "the backup is damaged: ");
    }
}
