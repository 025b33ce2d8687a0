// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AdminCallTest {

    private static boolean finds(String search, String text) {
        return new AdminCall(null, List.of(), Map.of("search", search), new JsonObject())
                .search()
                .test(text);
    }

    @Test
    void findsNamesWithAllWordsInAnyOrderAndCase() {
        assertThat(finds("events 33", "team-5.service-33.Events")).isTrue();
        assertThat(finds("SERVICE-3", "team-5.service-33.events")).isTrue();
        assertThat(finds("events 34", "team-5.service-33.events")).isFalse();
    }

    @Test
    void theNameThatWasSearchedForComesFirst() {
        AdminCall ask = new AdminCall(null, List.of(), Map.of("search", "Orders"), new JsonObject());
        assertThat(Stream.of("all-orders", "orders-eu", "orders").sorted(ask.byRelevance()))
                .containsExactly("orders", "orders-eu", "all-orders");
    }

    @Test
    void findsEverythingWithoutWords() {
        assertThat(finds("", "orders")).isTrue();
        assertThat(finds("  ", "orders")).isTrue();
    }
}
