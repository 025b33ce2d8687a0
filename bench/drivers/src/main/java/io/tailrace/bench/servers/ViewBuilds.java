// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.servers;

import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Waits for the first build of views, at the HTTP port with the given {@code host:port}. */
public final class ViewBuilds {

    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final long POLL_MS = 25;
    private static final Pattern BUILDING_COLUMNS =
            Pattern.compile("(?m)^tailrace_stores_columns\\{state=\"building\"} [1-9]");

    private ViewBuilds() {}

    /** Waits until the view is current and has this many rows. */
    public static void awaitRows(String http, String view, long rows) throws Exception {
        await("the first build", http, "/v1/admin/views/" + view, response -> {
            JsonObject status = new JsonObject(response.body());
            if (response.statusCode() != 200 || status.getString("state").equals("halted")) {
                throw new IllegalStateException("the view does not build: " + status);
            }
            return status.getString("state").equals("current") && Objects.equals(status.getLong("rows"), rows);
        });
    }

    /** Loads must not pay for the first build of the columns, and must pay for keeping them. Releases without columns pass at once. */
    public static void awaitColumns(String http) throws Exception {
        await("the columns", http, "/metrics", response -> !BUILDING_COLUMNS
                .matcher(response.body())
                .find());
    }

    private static void await(String what, String http, String path, Predicate<HttpResponse<String>> isDone)
            throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://" + http + path)).build();
        long startNs = System.nanoTime();
        try (HttpClient client = HttpClient.newHttpClient()) {
            while (!isDone.test(client.send(request, HttpResponse.BodyHandlers.ofString()))) {
                if (System.nanoTime() - startNs > TIMEOUT.toNanos()) {
                    throw new IllegalStateException("timed out while waiting for " + what);
                }
                Thread.sleep(POLL_MS);
            }
        }
    }
}
