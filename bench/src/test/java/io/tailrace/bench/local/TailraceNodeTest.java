// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class TailraceNodeTest {

    @TempDir
    private Path dir;

    @Test
    void syncsAndEncryptsUnlessItIsUnsynced() throws Exception {
        Build unsynced = Build.find("tailrace-unsynced", System.err);
        assertThat(unsynced.defaultName()).isEqualTo("unsynced Tailrace");
        assertThat(script(unsynced)).contains("log.flush.interval.messages=" + Long.MAX_VALUE, "cluster.tls=off");
        assertThat(script(TailraceNode.ours())).doesNotContain("log.flush.interval.messages", "cluster.tls");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void getsTheSizesThatItsLauncherChooses() throws Exception {
        TailraceNode ofCheckout = new TailraceNode("classes", Path.of("..").toAbsolutePath(), false);

        assertThat(script(ofCheckout)).containsPattern("bin/jvm/broker' .*'-Xmx\\d+m' '-XX:MaxDirectMemorySize=\\d+m'");
    }

    private String script(Build build) throws Exception {
        Layout cluster = new Layout(List.of(10_000, 10_005, 10_010), Layout.HOST, false);
        return build.prepare(dir, cluster, 1, Map.of(), CoreSplit.of("all"));
    }
}
