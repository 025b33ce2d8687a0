// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.gateway.access.Visitor;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;

/** The method and path of an admin route. Path parameters are in braces, as in the OpenAPI document. */
public final class AdminRoute {

    private static final Pattern PLACE = Pattern.compile("\\{([a-z]+)}");

    private final String method;
    private final String path;
    private final long timeoutMs;
    private final Function<AdminCall, Future<JsonObject>> answer;

    /** @param timeoutMs the time after which a request to this route fails if it has no response yet */
    AdminRoute(String method, String path, long timeoutMs, Function<AdminCall, Future<JsonObject>> answer) {
        this.method = method;
        this.path = path;
        this.timeoutMs = timeoutMs;
        this.answer = answer;
    }

    public String method() {
        return method;
    }

    public String path() {
        return path;
    }

    public long timeoutMs() {
        return timeoutMs;
    }

    /** Returns the names of the path parameters, in order. */
    public List<String> places() {
        return PLACE.matcher(path).results().map(found -> found.group(1)).toList();
    }

    /**
     * Handles a request. A rejection fails the future with {@link AdminException}.
     *
     * @param places the values of the path parameters, see {@link #places}
     * @param body empty if there is none
     */
    public Future<JsonObject> answer(Visitor visitor, List<String> places, Map<String, String> query, JsonObject body) {
        // Call the handler inside compose(), so that an exception that it throws becomes a failed future.
        return Future.succeededFuture().compose(now -> answer.apply(new AdminCall(visitor, places, query, body)));
    }
}
