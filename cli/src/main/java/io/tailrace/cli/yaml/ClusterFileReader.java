// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.yaml;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cli.plan.AccessRule;
import io.tailrace.cli.plan.Change;
import io.tailrace.cli.plan.ClusterFile;
import io.tailrace.cli.plan.ClusterFile.Declared;
import io.tailrace.cli.plan.Fields;
import io.tailrace.cli.plan.InvalidFileException;
import io.tailrace.cli.plan.QuotaHolder;
import io.tailrace.cli.text.Json;
import io.tailrace.cli.text.SchemaFiles;
import io.tailrace.cli.text.Utf8Input;
import io.tailrace.protocol.access.AccessDefects;
import io.tailrace.protocol.owner.ObjectName;
import io.tailrace.protocol.owner.ObjectName.Kind;
import io.tailrace.protocol.owner.Ownership;
import io.tailrace.protocol.view.ViewDefinition;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.ResourceType;

/** Reads a cluster file, with the passwords and schemas that it names. It reports the first error of each object. */
public final class ClusterFileReader {

    static final List<String> FILE_KEYS =
            List.of("owner", "topics", "views", "users", "quotas", "groups", "schemas", "$schema");
    static final List<String> TOPIC_KEYS = List.of(Fields.PARTITIONS, Fields.REPLICAS, "config");

    /** Each stands for the topic setting with the prefix {@code view.}. */
    static final List<String> VIEW_SETTINGS =
            List.of("source", "by", "columns", "types", "claim", "members", "group", "staff");

    static final List<String> VIEW_KEYS = Stream.concat(VIEW_SETTINGS.stream(), Stream.of(Fields.REPLICAS, "config"))
            .toList();
    static final List<String> USER_KEYS = List.of("password", "mechanisms", "allow", "deny");
    static final List<String> QUOTA_KEYS = List.of("user", "client", "ip", "limits");
    static final List<String> SUBJECT_KEYS = List.of("file", Fields.SCHEMA, "type", Fields.COMPATIBILITY, "references");
    static final List<String> LEVELS = List.of(
            "none", "backward", "backward_transitive", "forward", "forward_transitive", "full", "full_transitive");

    private static final int MAX_FILE_BYTES = 16 << 20;
    private static final int MAX_PARTITIONS = 250_000;
    private static final int MAX_REPLICAS = 9_999;
    private static final int MAX_VERSION = 999_999_999;
    private static final Pattern PLAIN_NAME = Pattern.compile("[A-Za-z0-9._-]{1,249}");

    private final Path folder;
    private final Map<String, String> environment;
    private final Map<ObjectName, Declared> objects = new TreeMap<>();
    private final Map<String, String> passwords = new HashMap<>();
    private final List<String> errors = new ArrayList<>();

    private ClusterFileReader(Path folder, Map<String, String> environment) {
        this.folder = folder;
        this.environment = environment;
    }

    /**
     * Reads and checks a file.
     *
     * @param folder the base of relative paths in the file
     * @throws InvalidFileException if it has errors
     */
    public static ClusterFile read(String source, InputStream in, Path folder, Map<String, String> environment)
            throws IOException {
        return new ClusterFileReader(folder, environment).read(YamlValue.parse(source, new String(bytes(in), UTF_8)));
    }

    private static byte[] bytes(InputStream in) throws IOException {
        byte[] bytes = Utf8Input.of(in).readNBytes(MAX_FILE_BYTES + 1);
        if (bytes.length > MAX_FILE_BYTES) {
            throw new IOException("it is larger than " + (MAX_FILE_BYTES >> 20) + " MiB");
        }
        return bytes;
    }

    private ClusterFile read(YamlValue root) {
        if (root.isNull()) {
            throw root.error("the file is empty");
        }
        root.allow(FILE_KEYS);
        YamlValue owner = root.get("owner");
        if (owner.isNull() || !Ownership.isValidOwner(owner.text())) {
            throw owner.error("the file needs an owner of letters, digits and . _ / -, such as 'owner: shop'");
        }
        each(root.get("topics").entries(), this::topic);
        each(root.get("views").entries(), this::view);
        each(root.get("users").entries(), this::user);
        each(root.get("quotas").items(), this::quota);
        each(root.get("groups").entries(), this::group);
        each(root.get("schemas").entries(), this::subject);
        if (root.entries().stream().noneMatch(section -> section.isMapping() || section.isList())) {
            throw root.error("the file declares nothing, and may be cut off; if that is intended, add 'topics: {}'");
        }
        if (!errors.isEmpty()) {
            throw new InvalidFileException(errors);
        }
        return new ClusterFile(root.source(), owner.text(), objects, passwords);
    }

    private void each(Collection<YamlValue> values, Consumer<YamlValue> reader) {
        for (YamlValue value : values) {
            try {
                reader.accept(value);
            } catch (InvalidFileException invalid) {
                errors.add(String.valueOf(invalid.getMessage()));
            }
        }
    }

    private Declared declare(ObjectName object, YamlValue place) {
        Declared declared = new Declared(place.line(), new TreeMap<>(), new TreeMap<>());
        Declared earlier = objects.putIfAbsent(object, declared);
        if (earlier != null && object.kind() != Kind.RULE) {
            throw place.error(Change.label(object) + " is also declared in line " + earlier.line());
        }
        return declared;
    }

    private static void put(Declared object, String field, YamlValue place, String value) {
        if (object.fields().put(field, value) != null) {
            throw place.error(field + " is declared twice");
        }
        object.lines().put(field, place.line());
    }

    private static void addSettings(Declared object, YamlValue config) {
        for (YamlValue setting : config.entries()) {
            if (!Fields.isSetting(setting.key())
                    || !PLAIN_NAME.matcher(setting.key()).matches()) {
                throw setting.error(
                        "'" + setting.key() + "' is not a setting; write 'name: value', and check the indentation");
            }
            put(object, setting.key(), setting, Scalars.setting(setting));
        }
    }

    private void topic(YamlValue entry) {
        entry.allow(TOPIC_KEYS);
        declareTopic(entry);
    }

    private void view(YamlValue entry) {
        entry.allow(VIEW_KEYS);
        Declared view = declareTopic(entry);
        VIEW_SETTINGS.stream()
                .map(entry::get)
                .filter(YamlValue::isPresent)
                .forEach(it -> put(
                        view,
                        ViewDefinition.PREFIX + it.key(),
                        it,
                        List.of("claim", "members", "types").contains(it.key()) && it.isMapping()
                                ? it.entries().stream()
                                        .map(pair -> pair.key()
                                                + (it.key().equals("types") ? ":" : "=")
                                                + Scalars.name(pair))
                                        .collect(Collectors.joining(","))
                                : it.items().stream().map(Scalars::name).collect(Collectors.joining(","))));
        try {
            if (ViewDefinition.of(view.fields()).isEmpty()) {
                throw entry.error("the view " + entry.key() + " needs a source");
            }
        } catch (IllegalArgumentException invalid) {
            throw entry.error(entry.key() + ": " + invalid.getMessage());
        }
    }

    private Declared declareTopic(YamlValue entry) {
        if (!PLAIN_NAME.matcher(entry.key()).matches()) {
            throw entry.error(
                    "'" + entry.key() + "' is not a topic name, which has up to 249 letters, digits and . _ -");
        }
        Declared topic = declare(Kind.TOPIC.named(entry.key()), entry);
        for (String field : List.of(Fields.PARTITIONS, Fields.REPLICAS)) {
            YamlValue count = entry.get(field);
            if (count.isPresent()) {
                put(
                        topic,
                        field,
                        count,
                        Integer.toString(
                                Scalars.count(count, field.equals(Fields.REPLICAS) ? MAX_REPLICAS : MAX_PARTITIONS)));
            }
        }
        addSettings(topic, entry.get("config"));
        return topic;
    }

    private void group(YamlValue entry) {
        entry.allow(List.of("config"));
        if (!entry.get("config").entries().isEmpty()) {
            addSettings(declare(Kind.GROUP.named(Scalars.name(entry, entry.key())), entry), entry.get("config"));
        }
    }

    private void user(YamlValue entry) {
        entry.allow(USER_KEYS);
        String principal = AccessRule.principalOf(Scalars.name(entry, entry.key()));
        // A user who has only a password may exist already, so the plan checks its name.
        if (entry.get("allow").isPresent()
                || entry.get("deny").isPresent()
                || AccessRule.userOf(principal).isEmpty()) {
            entry.refuse(AccessDefects.ofPrincipal(principal));
        }
        if (entry.entries().isEmpty()) {
            throw entry.error("the user " + entry.key() + " needs a password, allow or deny");
        }
        YamlValue password = entry.get("password");
        if (password.isPresent()) {
            String name = AccessRule.userOf(principal)
                    .filter(it -> !it.equals("*"))
                    .orElseThrow(
                            () -> password.error(entry.key() + " is not a single user, and cannot have a password"));
            Declared user = declare(Kind.USER.named(name), entry);
            password(password).ifPresent(text -> passwords.put(name, text));
            for (YamlValue mechanism : entry.get("mechanisms").items()) {
                put(
                        user,
                        Scalars.choice(mechanism, List.of(Fields.DEFAULT_MECHANISM, "SCRAM-SHA-256")),
                        password,
                        Fields.PASSWORD);
            }
            if (user.fields().isEmpty()) {
                put(user, Fields.DEFAULT_MECHANISM, password, Fields.PASSWORD);
            }
        } else if (entry.get("mechanisms").isPresent()) {
            throw entry.get("mechanisms").error("mechanisms needs a password");
        }
        for (AclPermissionType permission : List.of(AclPermissionType.ALLOW, AclPermissionType.DENY)) {
            rules(principal, permission, entry.get(AccessRule.word(permission)));
        }
    }

    /** An export has an entry for each resource, so an operation need only apply to one of all entries that have it. */
    private void rules(String principal, AclPermissionType permission, YamlValue entries) {
        Map<AclOperation, Set<ResourceType>> types = new EnumMap<>(AclOperation.class);
        Map<AclOperation, YamlValue> places = new EnumMap<>(AclOperation.class);
        each(entries.items(), item -> RuleSyntax.read(principal, permission, item)
                .forEach(rule -> {
                    declare(Kind.RULE.named(rule.name()), item);
                    types.computeIfAbsent(rule.operation(), first -> new TreeSet<>())
                            .add(rule.type());
                    places.putIfAbsent(rule.operation(), item);
                }));
        places.forEach((operation, place) ->
                place.refuse(AccessDefects.ofOperation(operation, types.getOrDefault(operation, Set.of()))));
    }

    private Optional<String> password(YamlValue value) {
        String form = value.isMapping() && value.entries().size() == 1
                ? value.entries().iterator().next().key()
                : "";
        if (form.equals("existing") && Scalars.isTrue(value.get(form))) {
            return Optional.empty();
        }
        if (!form.equals("env") && !form.equals("file")) {
            throw value.error("password must be { env: VARIABLE }, { file: PATH } or { existing: true }");
        }
        YamlValue source = value.get(form);
        String text = form.equals("file") ? content(source) : environment.get(source.text());
        if (text == null) {
            // A template may have put the password here, so print only what looks like a variable's name.
            throw source.error("the variable " + (source.text().matches("[A-Z][A-Z0-9_]*") ? source.text() : "in env")
                    + " is not set");
        }
        List<String> lines = text.lines().toList();
        if (lines.isEmpty()
                || lines.getFirst().isEmpty()
                || lines.stream().skip(1).anyMatch(it -> !it.isEmpty())) {
            throw source.error("the password in " + source.text() + " must be one line that is not empty");
        }
        if (text.indexOf(0xfffd) >= 0) {
            throw source.error(
                    "the password in " + source.text() + " cannot be decoded; use a file, or a UTF-8 locale");
        }
        return Optional.of(lines.getFirst());
    }

    private String content(YamlValue path) {
        try (InputStream in = Files.newInputStream(folder.resolve(path.text()))) {
            return Json.utf8(bytes(in)).orElseThrow(() -> path.error(path.text() + " is not text; save it as UTF-8"));
        } catch (NoSuchFileException missing) {
            throw path.error("there is no file " + missing.getFile());
        } catch (IOException | InvalidPathException failure) {
            throw path.error(path.text() + " cannot be read: " + failure);
        }
    }

    private void quota(YamlValue entry) {
        entry.allow(QUOTA_KEYS);
        UnaryOperator<String> part = key -> entry.get(key).isPresent() ? Scalars.name(entry.get(key)) : "";
        QuotaHolder holder = new QuotaHolder(part.apply("user"), part.apply("client"), part.apply("ip"));
        YamlValue limits = entry.get("limits");
        if (holder.ip().isEmpty() == (holder.user() + holder.client()).isEmpty()
                || limits.entries().isEmpty()) {
            throw entry.error("a quota needs limits, and either a user, a client, both, or an ip");
        }
        if (!holder.user().matches("\\*?")) {
            entry.refuse(AccessDefects.ofQuotaUser(holder.user()));
        }
        if (!holder.client().matches("\\*?")) {
            entry.refuse(AccessDefects.ofQuotaClient(holder.client()));
        }
        limits.allow(
                holder.ip().isEmpty()
                        ? List.of(
                                "producer_byte_rate",
                                "consumer_byte_rate",
                                "request_percentage",
                                "controller_mutation_rate")
                        : List.of("connection_creation_rate"));
        Declared quota = declare(Kind.QUOTA.named(holder.name()), entry);
        for (YamlValue limit : limits.entries()) {
            String text = Scalars.setting(limit);
            if (!text.matches("\\d{1,19}(\\.\\d+)?") || Double.parseDouble(text) == 0) {
                throw limit.error(limit.key() + " must be a number above 0, not '" + text + "'");
            }
            put(quota, limit.key(), limit, QuotaHolder.limit(Double.parseDouble(text)));
        }
    }

    private void subject(YamlValue entry) {
        entry.allow(SUBJECT_KEYS);
        YamlValue path = entry.get("file");
        YamlValue inline = entry.get(Fields.SCHEMA);
        if (path.isPresent() == inline.isPresent() || inline.isMapping()) {
            throw entry.error(entry.key() + " needs either 'file: PATH', or 'schema: |' with the text below it");
        }
        String text = path.isPresent() ? content(path) : inline.text();
        String type = entry.get("type").isPresent()
                ? Scalars.choice(entry.get("type"), List.of("avro", "protobuf", "json"))
                        .toUpperCase(Locale.ROOT)
                : SchemaFiles.type(path.isPresent() ? path.text() : "", text)
                        .orElseThrow(() -> entry.error(entry.key() + " needs a type: avro, protobuf or json"));
        JsonArray references = new JsonArray();
        for (YamlValue reference : entry.get("references").items()) {
            reference.allow(List.of("name", "subject", "version"));
            YamlValue version = reference.get("version");
            references.add(JsonObject.of(
                    "name", Scalars.name(reference.get("name")),
                    "subject", Scalars.name(reference.get("subject")),
                    "version", version.isPresent() ? Scalars.count(version, MAX_VERSION) : Fields.LATEST));
        }
        Declared subject = declare(Kind.SUBJECT.named(Scalars.name(entry, entry.key())), entry);
        put(
                subject,
                Fields.SCHEMA,
                path.isPresent() ? path : inline,
                JsonObject.of("schemaType", type, "schema", text, "references", references)
                        .encode());
        YamlValue level = entry.get(Fields.COMPATIBILITY);
        if (level.isPresent()) {
            put(subject, Fields.COMPATIBILITY, level, Scalars.choice(level, LEVELS));
        }
    }
}
