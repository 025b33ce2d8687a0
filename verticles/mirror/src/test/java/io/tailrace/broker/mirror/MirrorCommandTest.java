// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The names are literals, because released command lines send these bytes. */
final class MirrorCommandTest {
    @Test
    void readsTheArgumentsOfEachCommand() {
        assertThat(MirrorCommand.parse("switch", Map.of("topic.a.b", "", "quiet.ms", "7"), true))
                .isEqualTo(new MirrorCommand.Switch(Set.of("a.b"), false, true, 7));
        assertThat(MirrorCommand.parse("switch", Map.of("force", "", "of a later release", "1"), false))
                .isEqualTo(new MirrorCommand.Switch(Set.of(), true, false, 0));
        assertThat(MirrorCommand.parse("stop", Map.of("delete", ""), false)).isEqualTo(new MirrorCommand.Stop(true));
        assertThat(MirrorCommand.parse("truncate", Map.of("topic.a", ""), false))
                .isEqualTo(new MirrorCommand.Truncate(Set.of("a")));
        assertThat(MirrorCommand.parse("back", Map.of("topic.a", "12"), false))
                .isEqualTo(new MirrorCommand.Back(Map.of("a", 12L)));
        assertThat(MirrorCommand.parse("start", Map.of("source", "old:9092", "cluster.id", "forged"), false))
                .isEqualTo(new MirrorCommand.Start(new MirrorSettings(Map.of("source", "old:9092"))));
    }

    @Test
    void namesMistakes() {
        assertThatThrownBy(() -> MirrorCommand.parse("stop", Map.of(), true)).hasMessageContaining("dry run");
        assertThatThrownBy(() -> MirrorCommand.parse("pause", Map.of(), false)).hasMessageContaining("no such command");
        assertThatThrownBy(() -> MirrorCommand.parse("switch", Map.of("quiet.ms", "15001"), false))
                .hasMessageContaining("from 1 to 15000");
        assertThatThrownBy(() -> MirrorCommand.parse("back", Map.of("topic.a", "-1"), false))
                .hasMessageContaining("not an offset");
    }
}
