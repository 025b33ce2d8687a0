// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Golden;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class MemoryPlanTest {

    private static final long HEAP_BYTES = 256 << 20;
    private static final List<MemoryUse> USES = List.of(MemoryUse.values());

    private final MemoryPlan plan = new MemoryPlan(HEAP_BYTES);

    @ParameterizedTest
    @EnumSource
    void aUseAloneReachesItsMaximum(MemoryUse use) {
        assertThat(fill(use)).isEqualTo(plan.account(use).maxBytes());
    }

    @ParameterizedTest
    @EnumSource
    void theOthersLeaveAUseItsGuarantee(MemoryUse use) {
        USES.reversed().stream().filter(other -> other != use).forEach(this::fill);

        assertThat(fill(use))
                .isPositive()
                .isGreaterThanOrEqualTo(plan.account(use).guaranteedBytes());
        assertThat(plan.usedBytes()).isLessThanOrEqualTo(plan.ceilingBytes());
        assertThat(plan.problems()).hasSize(1);
    }

    @Test
    void anyOrderOfChargesStaysBelowTheCeilingAndLeavesNothingBehind() {
        long freeBytes = plan.freeBytes();
        TestOptions.seeds(20).forEach(seed -> {
            Random random = new Random(seed);
            for (int i = 0; i < 2_000; i++) {
                MemoryAccount account = plan.account(USES.get(random.nextInt(USES.size())));
                if (random.nextInt(8) == 0) {
                    account.add(-random.nextLong(account.usedBytes() + 1));
                } else {
                    account.tryAdd(random.nextInt(4 << 20));
                }
                assertThat(plan.usedBytes()).as("seed %d", seed).isLessThanOrEqualTo(plan.ceilingBytes());
            }
            USES.stream().map(plan::account).forEach(it -> it.add(-it.usedBytes()));
            assertThat(plan.freeBytes()).as("seed %d", seed).isEqualTo(freeBytes);
        });
    }

    @Test
    void aCacheGivesWay() {
        MemoryAccount logs = plan.account(MemoryUse.LOGS);
        logs.onExcess(() -> logs.add(logs.limitBytes() - logs.usedBytes()));
        fill(MemoryUse.LOGS);
        assertThat(plan.problems()).isEmpty();

        for (int round = 0; round < 10; round++) {
            fill(MemoryUse.BROWSERS);
            plan.reclaim();
        }

        assertThat(fill(MemoryUse.BROWSERS)).isEqualTo(HEAP_BYTES / 8 * 3);
        assertThat(plan.usedBytes()).isLessThanOrEqualTo(plan.ceilingBytes());
    }

    @Test
    void stateLoadsBeyondTheCeilingAndClientsRepayItWhenTheyLeave() {
        MemoryAccount browsers = plan.account(MemoryUse.BROWSERS);
        long admittedBytes = fill(MemoryUse.BROWSERS);
        USES.stream()
                .filter(use -> use.kind() == MemoryUse.Kind.STORED)
                .map(plan::account)
                .forEach(it -> it.set(it.maxBytes()));
        assertThat(browsers.limitBytes()).isEqualTo(admittedBytes);

        browsers.add(1_000);
        assertThat(browsers.limitBytes()).isEqualTo(admittedBytes);

        browsers.add(-browsers.usedBytes());
        assertThat(browsers.limitBytes()).isEqualTo(browsers.guaranteedBytes());
    }

    @Test
    void theManualListsAllUses() throws IOException {
        String page = "docs/reference/bounds.md";
        String head = "| `use` | kind | holds | guaranteed | at most | at the limit |\n|---|---|---|---|---|---|\n";
        String rows = USES.stream()
                .map(use -> "| `%s` | %s | %s | %s | %s | %s |\n"
                        .formatted(
                                use.label(),
                                use.kind().name().toLowerCase(Locale.ROOT),
                                use.description(),
                                text(use.guarantee()),
                                text(use.max()),
                                use.atLimit()))
                .collect(Collectors.joining());
        String manual = Files.readString(Golden.REPOSITORY.resolve(page));

        assertThat(manual).contains(head);
        Golden.assertFile(page, manual.replaceFirst(Pattern.quote(head) + "(\\|.*\n)*", head + rows));
    }

    private static String text(MemoryUse.Share share) {
        return share.numerator() + "/" + share.denominator()
                + (share.minMib() == 0 ? "" : ", from " + share.minMib() + " MiB")
                + (share.maxMib() == Integer.MAX_VALUE ? "" : ", up to " + share.maxMib() + " MiB");
    }

    private long fill(MemoryUse use) {
        MemoryAccount account = plan.account(use);
        account.add(Math.max(0, account.limitBytes() - account.usedBytes()));
        return account.usedBytes();
    }
}
