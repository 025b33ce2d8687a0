// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class PartitionListTest {

    /** Lists of up to three chunks and a half, changed and grown; each version stays unchanged. */
    @Test
    void behavesAsAnArrayListAndReportsChangedElements() {
        Random random = new Random(5);
        List<PartitionImage> model = new ArrayList<>();
        List<PartitionImage> list = List.of();
        List<List<PartitionImage>> models = new ArrayList<>();
        List<List<PartitionImage>> versions = new ArrayList<>();
        while (model.size() < PartitionList.CHUNK * 7 / 2) {
            PartitionList.Draft draft = new PartitionList.Draft(list);
            for (int change = random.nextInt(8); change >= 0; change--) {
                boolean grows = model.isEmpty() || random.nextBoolean();
                int index = grows ? model.size() : random.nextInt(model.size());
                PartitionImage partition = PartitionImage.created(index, List.of(random.nextInt(100)));
                if (grows) {
                    model.add(partition);
                    draft.add(partition);
                } else {
                    model.set(index, partition);
                    draft.set(index, partition);
                }
                assertThat(draft.size()).isEqualTo(model.size());
            }
            list = draft.build();
            models.add(List.copyOf(model));
            versions.add(list);
        }
        assertThat(versions).isEqualTo(models);
        for (int pair = 0; pair < 500; pair++) {
            List<PartitionImage> before = versions.get(random.nextInt(versions.size()));
            List<PartitionImage> now = versions.get(random.nextInt(versions.size()));
            TreeSet<Integer> told = new TreeSet<>();
            PartitionList.differences(before, now, (index, old, current) -> {
                assertThat(old).isSameAs(at(before, index)).isNotSameAs(current);
                assertThat(current).isSameAs(at(now, index));
                told.add(index);
            });
            for (int index = 0; index < Math.max(before.size(), now.size()); index++) {
                if (!told.contains(index)) {
                    assertThat(at(now, index)).isSameAs(at(before, index));
                }
            }
        }
    }

    private static PartitionImage at(List<PartitionImage> list, int index) {
        return index < list.size() ? list.get(index) : null;
    }
}
