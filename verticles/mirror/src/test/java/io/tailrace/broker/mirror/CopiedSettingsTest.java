// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.junit.jupiter.api.Test;

final class CopiedSettingsTest {
    private static final String DIFFERENCE = "message.timestamp.difference.max.ms";
    private static final String BEFORE = "message.timestamp.before.max.ms";
    private static final String AFTER = "message.timestamp.after.max.ms";
    private static final String NO_LIMIT = Long.toString(Long.MAX_VALUE);

    private static DescribeConfigsResourceResult setting(String name, String value, ConfigSource source) {
        return new DescribeConfigsResourceResult().setName(name).setValue(value).setConfigSource(source.id());
    }

    private static CopiedSettings copy(DescribeConfigsResourceResult... original) {
        return CopiedSettings.of(List.of(original), Map.of(BEFORE, NO_LIMIT, AFTER, "3600000"));
    }

    @Test
    void anOldSourceWithoutALimitOnTimestampsGivesTheCopyNone() {
        assertThat(copy(setting(DIFFERENCE, NO_LIMIT, ConfigSource.DEFAULT_CONFIG))
                        .initial())
                .isEqualTo(Map.of(AFTER, Optional.of(NO_LIMIT)));
    }

    @Test
    void theOldLimitAppliesInBothDirections() {
        CopiedSettings settings = copy(setting(DIFFERENCE, "5000", ConfigSource.TOPIC_CONFIG));
        assertThat(settings.initial()).isEqualTo(Map.of(BEFORE, Optional.of("5000"), AFTER, Optional.of("5000")));
        assertThat(settings.rejected()).isEmpty();
    }

    @Test
    void theRetiredConfigOfAViewIsNeitherCopiedNorReported() {
        CopiedSettings settings = copy(
                setting("view.columns", "id", ConfigSource.TOPIC_CONFIG),
                setting("view.indexes", "id", ConfigSource.TOPIC_CONFIG));
        assertThat(settings.wanted()).isEqualTo(Map.of("view.columns", Optional.of("id")));
        assertThat(settings.rejected()).isEmpty();
    }

    @Test
    void aNewLimitOverridesTheOldOne() {
        CopiedSettings settings = copy(
                setting(DIFFERENCE, "5000", ConfigSource.TOPIC_CONFIG),
                setting(BEFORE, NO_LIMIT, ConfigSource.DEFAULT_CONFIG),
                setting(AFTER, "7", ConfigSource.TOPIC_CONFIG));
        assertThat(settings.initial()).isEqualTo(Map.of(BEFORE, Optional.of("5000"), AFTER, Optional.of("7")));
    }
}
