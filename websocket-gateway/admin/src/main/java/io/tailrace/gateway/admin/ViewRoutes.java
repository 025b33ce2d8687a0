// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.kafka.AdminException;
import io.tailrace.gateway.kafka.KafkaApis;
import io.tailrace.protocol.view.ColumnTypes;
import io.tailrace.protocol.view.PreviewCheck;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewDescription;
import io.tailrace.protocol.view.ViewProtocol.DescribeViews;
import io.tailrace.protocol.view.ViewProtocol.PreviewView;
import io.tailrace.protocol.view.ViewProtocol.ViewList;
import io.tailrace.protocol.view.ViewStatus;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/** The admin routes of views. Those that change a view translate its fields to the configs of its topic. */
record ViewRoutes(KafkaApis apis, TopicRoutes topics, TopicOperations operations, ConfigRoutes configs) {

    private static final Map<String, String> CONFIG_BY_FIELD = Map.of(
            "source",
            ViewDefinition.SOURCE,
            "by",
            ViewDefinition.BY,
            "columns",
            ViewDefinition.COLUMNS,
            "types",
            ViewDefinition.TYPES,
            "claim",
            ViewDefinition.CLAIM,
            "members",
            ViewDefinition.MEMBERS,
            "group",
            ViewDefinition.GROUP,
            "staff",
            ViewDefinition.STAFF,
            "acceptIncomplete",
            ViewDefinition.ACCEPT_INCOMPLETE);

    private static final List<String> CREATE_FIELDS = Stream.concat(
                    CONFIG_BY_FIELD.keySet().stream(), Stream.of("name", "replicationFactor", "check", "validateOnly"))
            .sorted()
            .toList();
    private static final List<String> ALTER_FIELDS =
            List.of("columns", "check", "types", "claim", "members", "group", "staff");

    Future<JsonObject> list(AdminCall call) {
        Page page = Page.of(call);
        Predicate<String> search = call.search();
        List<String> withheld = topics.views(call.visitor()).stream()
                .map(TopicImage::name)
                .filter(search)
                .filter(it ->
                        !UserPermissions.has(call.visitor(), AclOperation.DESCRIBE_CONFIGS, ResourceType.TOPIC, it))
                .toList();
        return find(call, List.of()).map(all -> page.json(
                        all.stream()
                                .filter(it -> search.test(it.status().name()))
                                .toList(),
                        it -> json(call, it))
                .put("withheld", new JsonArray(withheld)));
    }

    Future<JsonObject> describe(AdminCall call) {
        return known(call).map(view -> json(call, view));
    }

    Future<JsonObject> create(AdminCall call) {
        Map<String, String> settings = settings(call, CREATE_FIELDS);
        call.required("name", String.class);
        call.required("source", String.class);
        JsonObject topic =
                call.body().copy().put("partitions", 1).put("configs", new JsonObject(new HashMap<>(settings)));
        if (Boolean.FALSE.equals(call.field("check", Boolean.class))) {
            return operations.create(withBody(call, topic));
        }
        PreviewView request = preview(settings);
        return apis.ask(call.visitor(), request).compose(preview -> {
            PreviewCheck check = new PreviewCheck(request.definition(), preview);
            check.objection("turn \"check\" off", "turn \"acceptIncomplete\" on")
                    .ifPresent(objection -> {
                        throw AdminException.invalid(objection);
                    });
            if (!check.types().isEmpty()) {
                topic.getJsonObject("configs").put(ViewDefinition.TYPES, ColumnTypes.format(check.types()));
            }
            return operations
                    .create(withBody(call, topic))
                    .map(created -> created.put("preview", new JsonObject(check.fields())));
        });
    }

    /** A field that is null is removed from the view. */
    Future<JsonObject> alter(AdminCall call) {
        requireView(call, AclOperation.ALTER_CONFIGS);
        JsonObject set = new JsonObject(new HashMap<>(settings(call, ALTER_FIELDS)));
        List<String> fields = call.body().fieldNames().stream()
                .filter(CONFIG_BY_FIELD::containsKey)
                .toList();
        if (fields.isEmpty()) {
            throw AdminException.invalid("the body must have one of "
                    + ALTER_FIELDS.stream().filter(CONFIG_BY_FIELD::containsKey).collect(Collectors.joining(", ")));
        }
        List<String> reset = fields.stream()
                .map(CONFIG_BY_FIELD::get)
                .filter(key -> !set.containsKey(key))
                .toList();
        String columns = set.getString(ViewDefinition.COLUMNS);
        Future<?> checked = columns == null || Boolean.FALSE.equals(call.field("check", Boolean.class))
                ? Future.succeededFuture()
                : checkAdded(call, columns);
        return checked.compose(
                any -> configs.alter(withBody(call, JsonObject.of("set", set, "reset", new JsonArray(reset)))));
    }

    /** Compares added columns with a sample of the source, because they cannot be removed again. */
    private Future<?> checkAdded(AdminCall call, String columns) {
        ViewDefinition running = ViewDefinition.of(
                        topics.find(call, AclOperation.ALTER_CONFIGS).configs())
                .orElseThrow();
        PreviewView request = preview(running.configsOfRows(columns));
        if (request.definition().columnsAddedTo(running).isEmpty()) {
            return Future.succeededFuture();
        }
        return apis.ask(call.visitor(), request).compose(preview -> new PreviewCheck(request.definition(), preview)
                .objectionToAdding(running, "turn \"check\" off")
                .map(objection -> Future.failedFuture(AdminException.invalid(objection)))
                .orElseGet(Future::succeededFuture));
    }

    private static PreviewView preview(Map<String, String> settings) {
        try {
            return new PreviewView(settings);
        } catch (IllegalArgumentException invalid) {
            throw AdminException.invalid(String.valueOf(invalid.getMessage()));
        }
    }

    /** The caller names the halt that it has seen, so that a repeated request skips no further record. */
    Future<JsonObject> skip(AdminCall call) {
        requireView(call, AclOperation.ALTER_CONFIGS);
        String seen = call.required("skip", String.class);
        return known(call).compose(view -> {
            if (view.status().state() == ViewStatus.State.UNKNOWN) {
                throw new AdminException(
                        Errors.LEADER_NOT_AVAILABLE, view.status().cause());
            }
            if (seen.isEmpty() || !seen.equals(view.status().skip())) {
                throw AdminException.invalid("the view is not halted at that place; describe it again");
            }
            return configs.alter(withBody(call, JsonObject.of("set", JsonObject.of(ViewDefinition.SKIP, seen))));
        });
    }

    Future<JsonObject> delete(AdminCall call) {
        requireView(call, AclOperation.DELETE);
        return operations.delete(call);
    }

    /** Returns the topic configs for the body's fields. It rejects unknown ones, because a misspelt "group" would widen the access. */
    private static Map<String, String> settings(AdminCall call, List<String> allowed) {
        Map<String, String> settings = new HashMap<>();
        for (String field : call.body().fieldNames()) {
            if (!allowed.contains(field)) {
                throw AdminException.invalid("the field " + field + " is not one of " + String.join(", ", allowed));
            }
            String key = CONFIG_BY_FIELD.get(field);
            if (key != null && call.body().getValue(field) != null) {
                settings.put(
                        key,
                        switch (field) {
                            case "columns", "staff" -> joined(call, field);
                            case "by" ->
                                call.body().getValue(field) instanceof JsonArray
                                        ? joined(call, field)
                                        : call.required(field, String.class);
                            case "types" -> types(call);
                            case "acceptIncomplete" ->
                                call.required(field, Boolean.class).toString();
                            default -> call.required(field, String.class);
                        });
            }
        }
        settings.remove(ViewDefinition.STAFF, ""); // Even an empty list would need an administrator.
        return settings;
    }

    private static String types(AdminCall call) {
        if (call.body().getValue("types") instanceof JsonObject types
                && types.stream()
                        .allMatch(it -> it.getValue() instanceof String type && !(it.getKey() + type).contains(","))) {
            return types.stream().map(it -> it.getKey() + ":" + it.getValue()).collect(Collectors.joining(","));
        }
        throw AdminException.invalid("types must be an object such as {\"price\":\"numeric\"}");
    }

    private static String joined(AdminCall call, String field) {
        if (call.body().getValue(field) instanceof JsonArray names
                && names.stream().allMatch(it -> it instanceof String name && !name.contains(","))) {
            return names.stream().map(String::valueOf).collect(Collectors.joining(","));
        }
        throw AdminException.invalid(field + " must be a list of names without commas");
    }

    private void requireView(AdminCall call, AclOperation operation) {
        if (!ViewDefinition.isView(topics.find(call, operation).configs())) {
            throw missing(call);
        }
    }

    private Future<ViewDescription> known(AdminCall call) {
        return find(call, List.of(call.name()))
                .map(found -> found.stream().findAny().orElseThrow(() -> missing(call)));
    }

    private Future<List<ViewDescription>> find(AdminCall call, List<String> names) {
        return apis.ask(call.visitor(), new DescribeViews(names)).map(ViewList::views);
    }

    private static JsonObject json(AdminCall call, ViewDescription view) {
        return new JsonObject(view.fields())
                .put(
                        "authorizedOperations",
                        UserPermissions.on(ResourceType.TOPIC, view.status().name(), call.visitor()));
    }

    private static AdminCall withBody(AdminCall call, JsonObject body) {
        return new AdminCall(call.visitor(), call.path(), call.query(), body);
    }

    private static AdminException missing(AdminCall call) {
        return new AdminException(Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no view " + call.name());
    }
}
