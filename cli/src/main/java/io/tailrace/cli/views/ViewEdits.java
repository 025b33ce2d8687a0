// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.views;

import io.tailrace.cli.parser.CommandSpec;
import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.parser.MisuseException;
import io.tailrace.cli.parser.Option;
import io.tailrace.cli.shared.CommandOutput;
import io.tailrace.cli.shared.Failures;
import io.tailrace.cli.shared.ProgressLine;
import io.tailrace.cli.shared.Server;
import io.tailrace.cli.text.Json;
import io.tailrace.cli.text.Moment;
import io.tailrace.cli.text.Table;
import io.tailrace.cli.topics.TopicEdits;
import io.tailrace.cli.topics.Topics;
import io.tailrace.cli.wire.Cluster;
import io.tailrace.cli.wire.CommandException;
import io.tailrace.protocol.view.ColumnType;
import io.tailrace.protocol.view.ColumnTypes;
import io.tailrace.protocol.view.PreviewCheck;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewDescription;
import io.tailrace.protocol.view.ViewPreview;
import io.tailrace.protocol.view.ViewStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The {@code tailrace views} commands that change a view: create, alter, skip and delete. */
public final class ViewEdits {

    private static final int TIMEOUT_MS = 20_000;
    private static final long POLL_MS = 250;

    private static final Option TYPES = Option.of(
                    "--types",
                    "COLUMN:TYPE,...",
                    "how columns compare, such as price:numeric, tags:text[] or dest.city:text")
            .aliases("--type");
    private static final Option CLAIM = Option.of(
            "--claim",
            "NAME",
            "an OIDC token may read the tenants that this claim names; with several roles, ROLE=NAME,...");
    private static final Option MEMBERS = Option.of(
            "--members", "VIEW[:COLUMN]", "an OIDC token may read the tenants that this view has for its user");
    private static final Option STAFF =
            Option.of("--staff", "GROUP,...", "an OIDC token of one of these groups may read all rows");
    private static final Option GROUP =
            Option.of("--group", "NAME", "for --claim and --members, the token must also be in this group");

    private static final Option DEFAULT_TENANT = Option.flag(
            "--accept-default-tenant", "confirm that the source does not replace a NULL tenant with its default");

    /** The options that also apply to an existing view, with their topic configs. */
    private static final Map<String, String> ALTERABLE = Map.of(
            "claim",
            ViewDefinition.CLAIM,
            "members",
            ViewDefinition.MEMBERS,
            "group",
            ViewDefinition.GROUP,
            "staff",
            ViewDefinition.STAFF);

    private ViewEdits() {}

    public static List<CommandSpec> specs() {
        return List.of(
                new CommandSpec(
                        "views create",
                        "VIEW",
                        "Creates a view. It first shows a few rows, and rejects columns that the source does not have.",
                        ViewEdits::create,
                        Option.of("--from", "TOPIC", "the source, whose keys identify the rows")
                                .aliases("--source"),
                        Option.of("--columns", "COLUMN,...", "the columns of the view; it hides all others"),
                        Option.of(
                                "--by",
                                "COLUMN,...",
                                "the column that names a row's tenant; several, or an array as COLUMN.*, name its parties"),
                        CLAIM,
                        MEMBERS,
                        GROUP,
                        STAFF,
                        TYPES,
                        Option.of("-r --replicas", "N", "default: the broker's setting"),
                        Option.flag("--dry-run", "show the rows and check everything, but create nothing"),
                        Option.flag("--wait", "return when the view is current; fail if it halts"),
                        Option.of("--timeout", "DURATION", "how long --wait may take; default: 1h"),
                        Option.flag("--no-check", "take no sample, for a source or a column that comes later"),
                        Option.flag("--accept-incomplete", "accept a source that has lost its first records"),
                        DEFAULT_TENANT),
                new CommandSpec(
                        "views alter",
                        "VIEW",
                        "Adds columns to a view, or replaces its types or its access. For another source or tenant, or fewer columns, create another view.",
                        ViewEdits::alter,
                        Option.of(
                                        "--add-columns",
                                        "COLUMN,...",
                                        "further columns; existing rows get them from the source")
                                .aliases("--add-column"),
                        Option.flag("--no-check", "add columns without a sample of the source"),
                        Option.flag(
                                "--wait", "return when all rows have all columns; fail if the source cannot fill them"),
                        Option.of("--timeout", "DURATION", "how long --wait may take; default: 1h"),
                        TYPES,
                        Option.flag(
                                "--sample-types",
                                "take the types of columns that have none from a sample of the source"),
                        CLAIM,
                        MEMBERS,
                        GROUP,
                        STAFF,
                        DEFAULT_TENANT,
                        Option.flag("--no-claim", "grant nothing by a claim"),
                        Option.flag("--no-members", "grant nothing by memberships"),
                        Option.flag("--no-staff", "let no group read all rows"),
                        Option.flag("--no-group", "grant by the claim and the memberships alone")),
                new CommandSpec(
                        "views skip",
                        "VIEW",
                        "Lets a halted view continue, without the records that it cannot read. Their rows may stay outdated.",
                        ViewEdits::skip),
                new CommandSpec("views delete", "VIEW...", "Deletes views, but not their sources.", ViewEdits::delete));
    }

    private static int create(Invocation call) {
        String name = call.word(0);
        long timeoutMs = timeoutMs(call);
        try (Cluster cluster = Server.cluster(call)) {
            Map<String, String> configs = definition(call, cluster);
            Optional<PreviewCheck> check =
                    call.has("--no-check") ? Optional.empty() : Optional.of(preview(call, cluster, configs));
            check.flatMap(it -> it.objection("add --no-check", "add --accept-incomplete"))
                    .ifPresent(objection -> {
                        throw new CommandException(objection);
                    });
            check.map(PreviewCheck::types)
                    .filter(types -> !types.isEmpty())
                    .ifPresent(types -> configs.put(ViewDefinition.TYPES, ColumnTypes.format(types)));
            createTopic(call, cluster, configs);
            boolean isCreated = !call.has("--dry-run");
            if (call.has("--json")) {
                Map<String, Object> result = new TreeMap<>(Map.of("name", name, "created", isCreated));
                check.ifPresent(it -> result.put("preview", it.fields()));
                call.out().println(Json.text(result));
            } else {
                check.ifPresent(it -> print(call, it));
                CommandOutput.say(call, (isCreated ? "created the view " : "would create the view ") + name);
            }
            if (isCreated && call.has("--wait")) {
                call.out().flush();
                awaitCurrent(call, cluster, timeoutMs);
            }
            return 0;
        }
    }

    private static long timeoutMs(Invocation call) {
        if (call.has("--timeout") && !call.has("--wait")) {
            throw new MisuseException("--timeout needs --wait");
        }
        return Moment.ageMs(call.value("--timeout").orElse("1h"))
                .orElseThrow(() -> new MisuseException("--timeout needs a duration such as 5m"));
    }

    /** Returns the topic configs of a new view. */
    private static Map<String, String> definition(Invocation call, Cluster cluster) {
        String source =
                call.value("--from").orElseThrow(() -> new MisuseException("a view of which topic? --from TOPIC"));
        if (!call.has("--columns")) {
            List<String> columns = preview(
                            call, cluster, Map.of(ViewDefinition.SOURCE, source, ViewDefinition.COLUMNS, "any"))
                    .preview()
                    .columns();
            throw new MisuseException("which columns may its readers see? --columns "
                    + (columns.isEmpty() ? "COLUMN,..." : String.join(",", columns)));
        }
        Map<String, String> configs = alterable(call);
        configs.put(ViewDefinition.SOURCE, source);
        configs.put(ViewDefinition.COLUMNS, String.join(",", call.all("--columns")));
        call.value("--by").ifPresent(column -> configs.put(ViewDefinition.BY, column));
        if (call.has("--types")) {
            configs.put(ViewDefinition.TYPES, String.join(",", call.all("--types")));
        }
        if (call.has("--accept-incomplete")) {
            configs.put(ViewDefinition.ACCEPT_INCOMPLETE, "true");
        }
        try {
            ViewDefinition.of(configs);
        } catch (IllegalArgumentException invalid) {
            throw new MisuseException(withOptionNames(Failures.messageOf(invalid)));
        }
        return configs;
    }

    private static Map<String, String> alterable(Invocation call) {
        for (String option : List.of("--from", "--by", "--claim", "--group")) {
            if (call.all(option).size() > 1) {
                throw new MisuseException("a view has only one " + option
                        + (option.equals("--by") ? "; join the columns of several parties with commas" : ""));
            }
        }
        Map<String, String> configs = new TreeMap<>();
        ALTERABLE.forEach((option, key) -> {
            List<String> values = call.all("--" + option);
            if (!values.isEmpty()) {
                configs.put(key, String.join(",", values));
            }
        });
        if (call.has("--accept-default-tenant")) {
            configs.put(ViewDefinition.ACCEPT_DEFAULT_TENANT, "true");
        }
        return configs;
    }

    private static String withOptionNames(String message) {
        return message.replace(ViewDefinition.SOURCE, "--from")
                .replaceAll("\\bview\\.(by|columns|types|claim|members|group|staff)\\b", "--$1");
    }

    private static PreviewCheck preview(Invocation call, Cluster cluster, Map<String, String> configs) {
        String source = call.value("--from").orElseThrow();
        return Views.preview(cluster, configs)
                .orElseThrow(() -> new CommandException("there is no topic " + source + Topics.similar(cluster, source)
                        + " (with --no-check, the view waits for it)"));
    }

    private static void print(Invocation call, PreviewCheck check) {
        check.warnings().forEach(warning -> call.err().println("Warning: " + warning));
        ViewPreview preview = check.preview();
        if (!preview.rows().isEmpty()) {
            Table table = new Table("KEY", "ROW");
            preview.rows().forEach(table::row);
            List<String> hidden = preview.columns().stream()
                    .filter(it -> !check.definition().columns().contains(it))
                    .toList();
            call.out().println(table.text());
            call.out().println("Format: " + preview.format());
            call.out().println("Types: " + Views.types(check.definition().columns(), check.types()));
            call.out().println("Left out: " + (hidden.isEmpty() ? "no column" : String.join(", ", hidden)));
        }
    }

    private static void createTopic(Invocation call, Cluster cluster, Map<String, String> configs) {
        CreatableTopic topic = new CreatableTopic()
                .setName(call.word(0))
                .setNumPartitions(1)
                .setReplicationFactor((short) call.number("--replicas").orElse(-1));
        configs.forEach((key, value) ->
                topic.configs().add(new CreatableTopicConfig().setName(key).setValue(value)));
        CreateTopicsRequestData request =
                new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MS).setValidateOnly(call.has("--dry-run"));
        request.topics().add(topic);
        cluster.any(request, new CreateTopicsResponseData())
                .topics()
                .forEach(result -> check(result.name(), result.errorCode(), result.errorMessage()));
    }

    private static void awaitCurrent(Invocation call, Cluster cluster, long timeoutMs) {
        long startNs = System.nanoTime();
        ViewStatus status;
        boolean isDone;
        try (ProgressLine progress = new ProgressLine(call.err())) {
            do {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
                ViewDescription view = Views.known(cluster, call.word(0));
                progress.update(() -> Views.state(view) + "  " + view.status().cause());
                status = view.status();
                if (status.state() == ViewStatus.State.HALTED) {
                    throw new CommandException(status.name() + " has halted: " + Views.explanation(status));
                }
                if (view.isFillStuck()) {
                    throw new CommandException(status.name() + " is " + Views.state(view) + ": " + Views.fill(view));
                }
                isDone = status.state() == ViewStatus.State.CURRENT
                        && view.unfilledColumns().isEmpty();
                if (!isDone && TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs) >= timeoutMs) {
                    throw new CommandException("timed out: " + status.name() + " is still " + Views.state(view)
                            + (status.cause().isEmpty() ? "" : ", because " + status.cause())
                            + ". The view continues; see: tailrace views describe " + status.name());
                }
            } while (!isDone);
        }
        if (!call.has("--json")) {
            call.out().println(status.name() + " is current, with " + TopicEdits.count(status.rows(), "row"));
        }
        if (status.unreadableRows() > 0) {
            throw new CommandException(
                    status.name() + " lacks " + TopicEdits.count(status.unreadableRows(), "unreadable row")
                            + "; the last: " + status.lastUnreadable());
        }
    }

    private static int alter(Invocation call) {
        Map<String, String> set = alterable(call);
        Set<String> unset = new TreeSet<>();
        ALTERABLE.forEach((option, key) -> {
            if (call.has("--no-" + option)) {
                unset.add(key);
            }
        });
        long timeoutMs = timeoutMs(call);
        if (set.isEmpty()
                && unset.isEmpty()
                && !call.has("--add-columns")
                && !call.has("--types")
                && !call.has("--sample-types")) {
            throw new MisuseException("alter what? --add-columns, --types, --claim, --members, --group or --staff");
        }
        if (!Collections.disjoint(set.keySet(), unset)) {
            throw new MisuseException("the options both set and remove the same thing");
        }
        try (Cluster cluster = Server.cluster(call)) {
            ViewDefinition running = Views.known(cluster, call.word(0)).definition();
            // The group goes with the last thing that it restricts. Removing it earlier would widen the access.
            if (running.group().isPresent()
                    && !remains(ViewDefinition.CLAIM, running.claim(), set, unset)
                    && !remains(ViewDefinition.MEMBERS, running.members(), set, unset)
                    && !set.containsKey(ViewDefinition.GROUP)) {
                unset.add(ViewDefinition.GROUP);
            }
            if (call.has("--add-columns")) {
                set.put(ViewDefinition.COLUMNS, extendedColumns(call, cluster, running));
            }
            String columns = set.getOrDefault(ViewDefinition.COLUMNS, String.join(",", running.columns()));
            Map<String, ColumnType> types = changedTypes(call, cluster, running, columns);
            if (!types.equals(running.types())) {
                set.put(ViewDefinition.TYPES, ColumnTypes.format(types));
            }
            configure(cluster, call.word(0), set, unset);
            int code = CommandOutput.say(call, "changed the view " + call.word(0));
            if (call.has("--wait")) {
                call.out().flush();
                awaitCurrent(call, cluster, timeoutMs);
            }
            return code;
        }
    }

    /** Returns the view's types with the declared ones, and with those of a sample for added columns, or for all that have none. */
    private static Map<String, ColumnType> changedTypes(
            Invocation call, Cluster cluster, ViewDefinition running, String columns) {
        Map<String, String> configs = new TreeMap<>(running.configsOfRows(columns));
        ViewDefinition next;
        try {
            Map<String, ColumnType> declared = ColumnTypes.parse(String.join(",", call.all("--types")));
            configs.put(ViewDefinition.TYPES, ColumnTypes.format(ColumnTypes.override(running.types(), declared)));
            next = ViewDefinition.of(configs).orElseThrow();
        } catch (IllegalArgumentException invalid) {
            throw new MisuseException(withOptionNames(Failures.messageOf(invalid)));
        }
        List<String> wanted = new ArrayList<>(
                call.has("--sample-types")
                        ? next.columns()
                        : call.has("--no-check") ? List.of() : next.columnsAddedTo(running));
        running.types().keySet().forEach(path -> wanted.remove(ColumnTypes.column(path)));
        if (call.has("--types") && !call.has("--no-check")) {
            warnOfSample(call, cluster, configs);
        }
        if (wanted.isEmpty()) {
            return next.types();
        }
        Map<String, ColumnType> types = new LinkedHashMap<>(Views.preview(cluster, configs)
                .orElseThrow(() -> new CommandException("its source " + running.source() + " does not exist"))
                .types());
        types.keySet().removeIf(path -> !next.types().containsKey(path) && !wanted.contains(ColumnTypes.column(path)));
        if (!call.has("--json")) {
            call.out().println("Types: " + Views.types(next.columns(), types));
        }
        return types;
    }

    /** The leader checks only later rows against new types. Changing a type needs no right to read the source. */
    private static void warnOfSample(Invocation call, Cluster cluster, Map<String, String> configs) {
        List<String> warnings;
        try {
            warnings = Views.preview(cluster, configs)
                    .map(it -> it.preview().warnings())
                    .orElse(List.of());
        } catch (CommandException failure) {
            warnings = List.of("the types were not compared with the source: " + Failures.messageOf(failure));
        }
        warnings.forEach(warning -> call.err().println("Warning: " + warning));
    }

    /** Returns the value of {@code view.columns} with the added columns, unless a sample of the source speaks against them. */
    private static String extendedColumns(Invocation call, Cluster cluster, ViewDefinition running) {
        String columns = Stream.concat(running.columns().stream(), call.items("--add-columns").stream())
                .distinct()
                .collect(Collectors.joining(","));
        Map<String, String> configs = running.configsOfRows(columns);
        ViewDefinition extended;
        try {
            extended = ViewDefinition.of(configs).orElseThrow();
        } catch (IllegalArgumentException invalid) {
            throw new MisuseException(Failures.messageOf(invalid).replace(ViewDefinition.COLUMNS, "--add-columns"));
        }
        if (!call.has("--no-check") && !extended.columnsAddedTo(running).isEmpty()) {
            Views.preview(cluster, configs)
                    .orElseThrow(() -> new CommandException("its source " + running.source() + " does not exist;"
                            + " to add the columns anyway, add --no-check"))
                    .objectionToAdding(running, "add --no-check")
                    .ifPresent(objection -> {
                        throw new CommandException(objection);
                    });
        }
        return columns;
    }

    private static boolean remains(String key, Optional<String> before, Map<String, String> set, Set<String> unset) {
        return set.containsKey(key) || (before.isPresent() && !unset.contains(key));
    }

    private static int skip(Invocation call) {
        try (Cluster cluster = Server.cluster(call)) {
            ViewStatus status = Views.known(cluster, call.word(0)).status();
            if (status.skip().isEmpty()) {
                throw new CommandException("there is nothing to skip: the state of " + status.name() + " is "
                        + status.state().label()
                        + (status.cause().isEmpty() ? "" : "\nCause: " + Views.explanation(status)));
            }
            configure(cluster, status.name(), Map.of(ViewDefinition.SKIP, status.skip()), Set.of());
            return CommandOutput.say(call, status.name() + " continues after this: " + status.cause());
        }
    }

    private static void configure(Cluster cluster, String name, Map<String, String> set, Set<String> unset) {
        var result = TopicEdits.configure(cluster, name, set, unset);
        check(name, result.errorCode(), result.errorMessage());
    }

    private static void check(String name, short code, @Nullable String message) {
        if (code == Errors.INVALID_CONFIG.code() && message != null) {
            throw new CommandException(withOptionNames(message));
        }
        CommandException.check("view " + name, code, message);
    }

    private static int delete(Invocation call) {
        try (Cluster cluster = Server.cluster(call)) {
            // A source often has a similar name, and must not be deleted by mistake.
            call.words().forEach(name -> Views.known(cluster, name));
        }
        return TopicEdits.delete(call, false);
    }
}
