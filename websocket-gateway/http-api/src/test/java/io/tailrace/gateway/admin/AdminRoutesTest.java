// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class AdminRoutesTest {

    /** The tests only inspect the table, so it needs no services. */
    private static final AdminRoutes ROUTES =
            new AdminRoutes(new AdminRoutes.Dependencies(1, null, null, null, null, null, null, null, null, null));

    private static JsonObject paths() throws Exception {
        try (InputStream file = AdminRoutes.class.getResourceAsStream("/io/tailrace/gateway/web/openapi.json")) {
            return new JsonObject(new String(file.readAllBytes(), StandardCharsets.UTF_8)).getJsonObject("paths");
        }
    }

    @Test
    void theOpenApiDocumentDescribesEveryRouteAndNoOther() throws Exception {
        JsonObject paths = paths();
        Set<String> described = new TreeSet<>();
        for (String path : paths.fieldNames()) {
            if (path.startsWith(AdminRoutes.PREFIX)) {
                paths.getJsonObject(path)
                        .fieldNames()
                        .forEach(method -> described.add(method.toUpperCase(Locale.ROOT) + " " + path));
            }
        }
        assertThat(described)
                .containsExactlyInAnyOrderElementsOf(ROUTES.table().stream()
                        .map(route -> route.method() + " " + route.path())
                        .toList());
    }

    /** Generated clients name their methods so, and know the possible errors. */
    @Test
    void everyOperationHasItsOwnNameAndListsItsErrors() throws Exception {
        JsonObject paths = paths();
        List<String> names = new ArrayList<>();
        for (String path : paths.fieldNames()) {
            for (String method : paths.getJsonObject(path).fieldNames()) {
                JsonObject operation = paths.getJsonObject(path).getJsonObject(method);
                names.add(operation.getString("operationId"));
                assertThat(operation.getJsonObject("responses").fieldNames())
                        .as("%s %s", method, path)
                        .anyMatch(status -> !path.startsWith("/v1/") || status.startsWith("4"));
            }
        }
        assertThat(names).doesNotContainNull().doesNotHaveDuplicates();
    }
}
