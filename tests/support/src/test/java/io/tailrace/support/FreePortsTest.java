// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class FreePortsTest {

    /** Without reservations, two JVMs would share about 18 of so many ports. */
    private static final int COUNT = 400;

    @Test
    void noPortIsReturnedTwiceEvenToAnotherJvm() throws Exception {
        List<String> first = take();
        System.gc(); // no variable refers to the locks

        String other = Command.of(
                        Command.jdkTool("java"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        FreePortsTest.class.getName())
                .run()
                .assertSuccess();

        assertThat(other.lines().filter(it -> it.matches("\\d+")))
                .hasSize(COUNT)
                .doesNotContainAnyElementsOf(first);
        assertThat(take()).doesNotHaveDuplicates().doesNotContainAnyElementsOf(first);
    }

    public static void main(String[] args) {
        take().forEach(System.out::println);
    }

    private static List<String> take() {
        return Stream.generate(FreePorts::one).limit(COUNT).map(String::valueOf).toList();
    }
}
