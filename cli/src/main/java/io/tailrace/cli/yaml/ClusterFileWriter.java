// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.yaml;

import io.tailrace.cli.plan.AccessRule;
import io.tailrace.cli.plan.Fields;
import io.tailrace.cli.plan.QuotaHolder;
import io.tailrace.protocol.owner.ObjectName;
import io.tailrace.protocol.view.ColumnTypes;
import io.tailrace.protocol.view.ViewDefinition;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclPermissionType;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.representer.Representer;
import org.yaml.snakeyaml.resolver.Resolver;

/** Writes objects in the form that {@link ClusterFileReader} reads. */
public final class ClusterFileWriter {

    /** The booleans and numbers of YAML 1.1 and of Helm's parser. SnakeYAML itself takes some of them for texts. */
    private static final Pattern NOT_A_TEXT = Pattern.compile(
            "[yYnN=]|[-+]?_*(0_*[xXoObB][-+]?[_\\p{XDigit}]+|[\\d_]*\\.?[\\d_]+\\.?([eE][-+]?[\\d_]+)?)");

    private final Map<String, Object> topics = new TreeMap<>();
    private final Map<String, Object> views = new TreeMap<>();
    private final Map<String, Map<String, Object>> users = new TreeMap<>();
    private final List<Object> quotas = new ArrayList<>();
    private final Map<String, Object> groups = new TreeMap<>();
    private final Map<String, Object> schemas = new TreeMap<>();
    private final List<AccessRule> rules = new ArrayList<>();

    private ClusterFileWriter() {}

    /** Returns the file as maps, lists and single values. */
    public static Map<String, Object> tree(String owner, Map<ObjectName, Map<String, String>> objects) {
        ClusterFileWriter writer = new ClusterFileWriter();
        new TreeMap<>(objects).forEach(writer::add);
        return writer.root(owner);
    }

    public static String yaml(Map<String, Object> tree) {
        DumperOptions options = new DumperOptions();
        options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
        options.setNonPrintableStyle(DumperOptions.NonPrintableStyle.ESCAPE);
        options.setSplitLines(false);
        options.setIndicatorIndent(2);
        options.setIndentWithIndicator(true);
        // The emitter quotes a text that would resolve to any other tag.
        Resolver resolver = new Resolver();
        resolver.addImplicitResolver(Tag.FLOAT, NOT_A_TEXT, null);
        LoaderOptions unused = new LoaderOptions();
        return new Yaml(new SafeConstructor(unused), new Representer(options), options, unused, resolver).dump(tree);
    }

    private Map<String, Object> root(String owner) {
        for (AclPermissionType permission : List.of(AclPermissionType.ALLOW, AclPermissionType.DENY)) {
            rules.stream()
                    .filter(rule -> rule.permission() == permission)
                    .collect(Collectors.groupingBy(AccessRule::principal))
                    .forEach((principal, own) ->
                            user(principal).put(AccessRule.word(permission), RuleSyntax.write(own)));
        }
        Map<String, Object> root = new LinkedHashMap<>();
        root.put("owner", owner);
        root.put("topics", topics);
        putUnlessEmpty(root, "views", views);
        putUnlessEmpty(root, "users", users);
        putUnlessEmpty(root, "quotas", quotas);
        putUnlessEmpty(root, "groups", groups);
        putUnlessEmpty(root, "schemas", schemas);
        return root;
    }

    private static void putUnlessEmpty(Map<String, Object> entry, String key, Object value) {
        if (!value.equals(Map.of()) && !value.equals(List.of())) {
            entry.put(key, value);
        }
    }

    private Map<String, Object> user(String principal) {
        return users.computeIfAbsent(AccessRule.written(principal), first -> new LinkedHashMap<>());
    }

    private void add(ObjectName object, Map<String, String> fields) {
        String name = object.name();
        switch (object.kind()) {
            case TOPIC -> addTopic(name, fields);
            case GROUP -> groups.put(name, Map.of("config", values(fields)));
            case SUBJECT -> schemas.put(name, subject(fields));
            case QUOTA -> {
                Map<String, Object> quota =
                        new LinkedHashMap<>(QuotaHolder.parse(name).parts());
                quota.put("limits", values(fields));
                quotas.add(quota);
            }
            case RULE -> rules.add(AccessRule.parse(name));
            case USER -> {
                Map<String, Object> user = user("User:" + name);
                user.put("password", Map.of("existing", true));
                if (!fields.keySet().equals(Set.of(Fields.DEFAULT_MECHANISM))) {
                    user.put("mechanisms", fields.keySet().stream().sorted().toList());
                }
            }
        }
    }

    private void addTopic(String name, Map<String, String> fields) {
        Map<String, Object> config = values(fields);
        Map<String, Object> topic = new LinkedHashMap<>();
        boolean isView = ViewDefinition.isView(fields);
        if (isView) {
            config.remove(Fields.PARTITIONS);
            config.remove(ViewDefinition.RETIRED_INDEXES); // A node of 0.8.0 still describes it.
            for (String key : ClusterFileReader.VIEW_SETTINGS) {
                Optional.ofNullable(config.remove(ViewDefinition.PREFIX + key))
                        .map(String::valueOf)
                        .ifPresent(text -> topic.put(
                                key,
                                key.equals("columns") || (key.equals("by") && text.contains(",")) || key.equals("staff")
                                        ? Stream.of(text.split(","))
                                                .filter(it -> !it.isEmpty())
                                                .toList()
                                        : text));
            }
        }
        for (String field : List.of(Fields.PARTITIONS, Fields.REPLICAS)) {
            Optional.ofNullable(config.remove(field)).ifPresent(count -> topic.put(field, count));
        }
        topic.computeIfPresent("types", (key, text) -> ColumnTypes.labels(ColumnTypes.parse(String.valueOf(text))));
        putUnlessEmpty(topic, "config", config);
        (isView ? views : topics).put(name, topic);
    }

    /** Converts numbers and booleans, which would otherwise be written in quotes. */
    private static Map<String, Object> values(Map<String, String> fields) {
        Map<String, Object> values = new TreeMap<>(fields);
        fields.forEach((key, text) -> {
            if (text.matches("0|-?[1-9]\\d{0,14}")) {
                values.put(key, Long.valueOf(text));
            } else if (text.equals("true") || text.equals("false")) {
                values.put(key, Boolean.valueOf(text));
            }
        });
        return values;
    }

    private static Map<String, Object> subject(Map<String, String> fields) {
        JsonObject schema = new JsonObject(fields.getOrDefault(Fields.SCHEMA, "{}"));
        Map<String, Object> subject = new LinkedHashMap<>();
        subject.put("type", schema.getString("schemaType", "AVRO").toLowerCase(Locale.ROOT));
        Optional.ofNullable(fields.get(Fields.COMPATIBILITY))
                .ifPresent(level -> subject.put(Fields.COMPATIBILITY, level));
        List<Map<String, Object>> references =
                Fields.references(schema).stream().map(JsonObject::getMap).toList();
        references.forEach(reference -> reference.remove("version", Fields.LATEST));
        putUnlessEmpty(subject, "references", references);
        subject.put(Fields.SCHEMA, schema.getString("schema"));
        return subject;
    }
}
