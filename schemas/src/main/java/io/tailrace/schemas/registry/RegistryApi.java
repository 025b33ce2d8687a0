// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Confluent's HTTP API as a function from request and state to a decision. It parses and compares schemas, so it runs on workers. */
public final class RegistryApi {

    /** @param pattern segments of the path; {@code *} stands for any */
    private record Route(String method, List<String> pattern, Function<RegistryCall, RegistryDecision> handler) {

        boolean matches(List<String> path) {
            return path.size() == pattern.size()
                    && IntStream.range(0, path.size())
                            .allMatch(i -> isPlace(i) || pattern.get(i).equals(path.get(i)));
        }

        List<String> places(List<String> path) {
            return IntStream.range(0, path.size())
                    .filter(this::isPlace)
                    .mapToObj(path::get)
                    .toList();
        }

        private boolean isPlace(int index) {
            return pattern.get(index).equals("*");
        }
    }

    /** The estimated heap of a request, without its body and its response. */
    private static final int REQUEST_BYTES = 16 * 1024;

    /** How many copies of a body are in memory at once: as a string, a JSON tree and bytes. */
    private static final int COPIES = 3;

    /** The version of Confluent's API that the registry reports. Tools enable their features by it. */
    private static final String VERSION = "{\"version\":\"8.1.0\",\"commitId\":\"tailrace\"}";

    private final ParsedSchemas parsed;
    private final LongSupplier capacityBytes;
    private final List<Route> routes;

    /** @param capacityBytes the size of the state beyond which additions are rejected */
    public RegistryApi(ParsedSchemas parsed, long capacityBytes, Supplier<String> clusterId) {
        this(parsed, () -> capacityBytes, clusterId);
    }

    /** @param capacityBytes returns the current size beyond which additions are rejected */
    public RegistryApi(ParsedSchemas parsed, LongSupplier capacityBytes, Supplier<String> clusterId) {
        this.parsed = parsed;
        this.capacityBytes = capacityBytes;
        this.routes = List.of(
                route("GET /", call -> RegistryDecision.respond("{}")),
                route("GET /subjects", SubjectReads::subjects),
                route("POST /subjects/*", Registrations::lookUp),
                route("DELETE /subjects/*", SubjectDeletions::subject),
                route("GET /subjects/*/versions", SubjectReads::versions),
                route("POST /subjects/*/versions", Registrations::register),
                route("GET /subjects/*/versions/*", SubjectReads::version),
                route("DELETE /subjects/*/versions/*", SubjectDeletions::version),
                route("GET /subjects/*/versions/*/schema", SubjectReads::text),
                route("GET /subjects/*/versions/*/referencedby", SubjectReads::referencedBy),
                route("GET /subjects/*/metadata", SubjectReads::byMetadata),
                route("GET /schemas", SubjectReads::schemas),
                route("GET /schemas/types", call -> RegistryDecision.respond("[\"JSON\",\"PROTOBUF\",\"AVRO\"]")),
                route("GET /schemas/ids/*", SchemaReads::schema),
                route("GET /schemas/ids/*/schema", SchemaReads::text),
                route("GET /schemas/ids/*/subjects", SchemaReads::subjects),
                route("GET /schemas/ids/*/versions", SchemaReads::versions),
                route("GET /schemas/guids/*", SchemaReads::byGuid),
                route("GET /schemas/guids/*/ids", SchemaReads::idsByGuid),
                route("POST /compatibility/subjects/*/versions", Registrations::checkSubject),
                route("POST /compatibility/subjects/*/versions/*", Registrations::checkVersion),
                route("GET /config", SettingRequests::config),
                route("PUT /config", SettingRequests::setConfig),
                route("DELETE /config", SettingRequests::deleteConfig),
                route("GET /config/*", SettingRequests::config),
                route("PUT /config/*", SettingRequests::setConfig),
                route("DELETE /config/*", SettingRequests::deleteConfig),
                route("GET /mode", SettingRequests::mode),
                route("PUT /mode", SettingRequests::setMode),
                route("DELETE /mode", SettingRequests::deleteMode),
                route("GET /mode/*", SettingRequests::mode),
                route("PUT /mode/*", SettingRequests::setMode),
                route("DELETE /mode/*", SettingRequests::deleteMode),
                route("GET /contexts", SubjectReads::contexts),
                // New serializers request this first, and fail unless they get a list.
                route("GET /associations/resources/*/*", call -> RegistryDecision.respond("[]")),
                route("GET /v1/metadata/version", call -> RegistryDecision.respond(VERSION)),
                route("GET /v1/metadata/id", call -> identity(clusterId.get())));
    }

    private static Route route(String line, Function<RegistryCall, RegistryDecision> handler) {
        int space = line.indexOf(' ');
        return new Route(line.substring(0, space), RegistryRequest.segments(line.substring(space + 1)), handler);
    }

    /** Returns the method and the path of each route, such as {@code GET /subjects}. */
    public List<String> routes() {
        return routes.stream()
                .map(it -> it.method() + " /" + String.join("/", it.pattern()))
                .toList();
    }

    /** @throws RegistryException if the request is rejected */
    public RegistryDecision decide(RegistryState state, RegistryRequest request, RegistryRights rights) {
        List<String> path = pathInContext(request);
        List<Route> matching = routes.stream().filter(it -> it.matches(path)).toList();
        if (matching.isEmpty()) {
            throw RegistryError.NO_SUCH_ROUTE.because("HTTP 404 Not Found");
        }
        Route route = matching.stream()
                .filter(it -> it.method().equals(request.method()))
                .findFirst()
                .orElseThrow(() -> RegistryError.METHOD_NOT_ALLOWED.because("This path takes only "
                        + matching.stream().map(Route::method).collect(Collectors.joining(", "))));
        List<String> places = new ArrayList<>(route.places(path));
        if (route.pattern().contains("subjects")
                && route.pattern().indexOf("subjects") + 1 == route.pattern().indexOf("*")) {
            String named = SubjectName.in(context(request), places.get(0));
            String target = state.resolve(named);
            if (!target.equals(named)) {
                places.set(0, ":" + SubjectName.contextOf(target) + ":" + SubjectName.plain(target));
            }
        }
        RegistryCall call =
                new RegistryCall(state, parsed, rights, request, context(request), places, capacityBytes.getAsLong());
        return parsed.work(() -> route.handler().apply(call));
    }

    /**
     * Returns true if the request reads a schema by id. A schema never changes, so a node that has it can respond
     * without reading the latest records of {@code _schemas}.
     */
    public static boolean readsSchemaById(RegistryRequest request) {
        List<String> path = request.path();
        return request.isGet() && path.size() == 3 && path.get(0).equals("schemas");
    }

    /**
     * Estimates the heap for the bodies of a request and its response. {@link ParsedSchemas} limits the heap for
     * parsing.
     */
    public static long heapBytes(RegistryState state, RegistryRequest request) {
        List<String> path = pathInContext(request);
        long responseBytes = path.size() == 1 && request.isGet()
                ? Math.min(state.sizeBytes(), path.contains("schemas") ? Long.MAX_VALUE : SchemaBodies.LIST_CHARS)
                : state.largestBytes();
        return REQUEST_BYTES + COPIES * (responseBytes + request.body().length());
    }

    private static boolean namesContext(RegistryRequest request) {
        return request.path().size() > 2 && request.path().get(0).equals("contexts");
    }

    /** Returns the segments of a request's path, without those that name a context. */
    public static List<String> pathInContext(RegistryRequest request) {
        return request.path()
                .subList(namesContext(request) ? 2 : 0, request.path().size());
    }

    /**
     * Returns the schema context that the request's path names, or the default context. The path may spell it
     * {@code .team}, {@code team} or {@code :.team:}.
     */
    private static String context(RegistryRequest request) {
        if (!namesContext(request)) {
            return SubjectName.DEFAULT_CONTEXT;
        }
        String name = request.path().get(1).replace(":", "");
        return name.startsWith(".") ? name : "." + name;
    }

    private static RegistryDecision identity(String clusterId) {
        ObjectNode json = RegistryJson.object();
        ObjectNode scope = json.putObject("scope");
        scope.putArray("path");
        scope.putObject("clusters").put("kafka-cluster", clusterId).put("schema-registry-cluster", "schema-registry");
        return RegistryDecision.respond(json.put("id", clusterId));
    }
}
