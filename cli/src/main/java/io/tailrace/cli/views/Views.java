// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.views;

import io.tailrace.cli.nodes.HealthRequests;
import io.tailrace.cli.nodes.StatusCommand;
import io.tailrace.cli.parser.CommandSpec;
import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.shared.CommandOutput;
import io.tailrace.cli.shared.Failures;
import io.tailrace.cli.shared.Server;
import io.tailrace.cli.text.DidYouMean;
import io.tailrace.cli.text.Json;
import io.tailrace.cli.text.Table;
import io.tailrace.cli.topics.TopicEdits;
import io.tailrace.cli.wire.Cluster;
import io.tailrace.cli.wire.CommandException;
import io.tailrace.cli.wire.PrivateRequests;
import io.tailrace.protocol.view.ColumnType;
import io.tailrace.protocol.view.ColumnTypes;
import io.tailrace.protocol.view.PreviewCheck;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewDescription;
import io.tailrace.protocol.view.ViewProtocol.DescribeViews;
import io.tailrace.protocol.view.ViewProtocol.PreviewView;
import io.tailrace.protocol.view.ViewStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/** {@code tailrace views}: lists, describes and previews views. */
public final class Views {

    private Views() {}

    public static List<CommandSpec> specs() {
        return List.of(
                new CommandSpec(
                        "views",
                        "[VIEW]",
                        "Lists views, which keep a topic's current rows for each tenant. With a name: its definition and state."
                                + " The exit code is 1 if a view has halted, or its state is unknown.",
                        call -> call.words().isEmpty() ? list(call) : describe(call),
                        CommandOutput.NAMES),
                new CommandSpec("views list", "", "Lists views.", Views::list, CommandOutput.NAMES),
                new CommandSpec(
                        "views describe", "VIEW", "Shows the definition and the state of a view.", Views::describe),
                new CommandSpec(
                        "views types", "VIEW", "Prints the TypeScript type of a view's rows.", Views::printTypes));
    }

    /** Returns the view, or throws if there is none of this name. */
    static ViewDescription known(Cluster cluster, String name) {
        List<ViewDescription> found = find(cluster, List.of(name));
        if (found.isEmpty()) {
            throw new CommandException("there is no view " + name
                    + DidYouMean.question(name, names(find(cluster, List.of()))) + " (tailrace views lists them)");
        }
        return found.getFirst();
    }

    /** Throws if one of the topics is the source of a view that is not among them. */
    public static void requireNoneDerivedFrom(Cluster cluster, List<String> topics) {
        List<ViewDescription> views;
        try {
            views = PrivateRequests.bootstrap(cluster, "the views of these topics", new DescribeViews(List.of()))
                    .views();
        } catch (CommandException failure) {
            if (failure.error() == Errors.UNSUPPORTED_VERSION || failure.error() == Errors.INVALID_REQUEST) {
                return; // This broker is Kafka, which has no views.
            }
            throw failure;
        }
        List<String> uses = views.stream()
                .filter(it -> topics.contains(it.definition().source())
                        && !topics.contains(it.status().name()))
                .map(it -> it.definition().source() + " is the source of the view "
                        + it.status().name())
                .toList();
        if (!uses.isEmpty()) {
            throw new CommandException("nothing was deleted: " + String.join(", and ", uses)
                    + ". A view halts without its source. Delete the view first, or add --force");
        }
    }

    /** Samples the source of a view with these topic configs. Returns empty if the source does not exist. */
    public static Optional<PreviewCheck> preview(Cluster cluster, Map<String, String> configs) {
        ViewDefinition definition = ViewDefinition.of(configs).orElseThrow();
        try {
            return Optional.of(new PreviewCheck(
                    definition,
                    PrivateRequests.any(cluster, "topic " + definition.source(), new PreviewView(configs))));
        } catch (CommandException failure) {
            if (failure.error() == Errors.UNKNOWN_TOPIC_OR_PARTITION) {
                return Optional.empty();
            }
            throw failure;
        }
    }

    /** Returns the state, with the progress of a first build, or of added columns. */
    static String state(ViewDescription view) {
        return view.status().state().label()
                + (view.percent() == null ? "" : ", " + view.percent() + " %")
                + (view.unfilledColumns().isEmpty() ? "" : ", " + view.filledPercent() + " % filled");
    }

    /** Says which added columns the rows still lack, and why; empty if there are none. */
    static String fill(ViewDescription view) {
        if (view.unfilledColumns().isEmpty()) {
            return "";
        }
        String cause = view.status().columns().orElseThrow().cause();
        return String.join(", ", view.unfilledColumns()) + " cannot be queried while missing in "
                + TopicEdits.count(view.unfilledRows(), "row") + (cause.isEmpty() ? "" : "; " + cause);
    }

    private static List<ViewDescription> find(Cluster cluster, List<String> names) {
        return PrivateRequests.any(cluster, "view " + String.join(", ", names), new DescribeViews(names))
                .views();
    }

    private static int list(Invocation call) {
        try (Cluster cluster = Server.cluster(call)) {
            boolean isOutdated = HealthRequests.warnIfOutdated(call, cluster);
            List<ViewDescription> views = find(cluster, List.of());
            if (call.has("--names")) {
                CommandOutput.names(call, names(views));
                return isOutdated ? Failures.FAILED : 0;
            }
            if (call.has("--json")) {
                call.out()
                        .println(Json.text(
                                views.stream().map(ViewDescription::fields).toList()));
            } else if (views.isEmpty()) {
                call.out().println("there are no views (tailrace help views create says how to make one)");
            } else {
                print(call, views);
            }
            return isOutdated || views.stream().anyMatch(Views::isFailing) ? Failures.FAILED : 0;
        }
    }

    private static void print(Invocation call, List<ViewDescription> views) {
        Table table = new Table("VIEW", "SOURCE", "STATE", "ROWS", "LAG", "UNREADABLE");
        for (ViewDescription view : views) {
            var fields = view.fields();
            table.row(
                    view.status().name(),
                    view.definition().source(),
                    state(view),
                    fields.get("rows"),
                    fields.get("lagRecords"),
                    fields.get("unreadableRows"));
        }
        CommandOutput.print(call, table);
        views.stream()
                .map(ViewDescription::status)
                .filter(it -> !it.cause().isEmpty())
                .forEach(it -> call.out().println("\n" + it.name() + ": " + explanation(it)));
        views.stream().filter(ViewDescription::isFillStuck).forEach(it -> call.out()
                .println("\n" + it.status().name() + ": " + fill(it)));
    }

    /** Returns the cause of the view's state, and the remedy if there is one. */
    static String explanation(ViewStatus status) {
        return status.cause() + (status.remedy().isEmpty() ? "" : "\nRemedy: " + status.remedy());
    }

    /** Lists the types, and the columns that have none. */
    static String types(List<String> columns, Map<String, ColumnType> types) {
        List<String> untyped = new ArrayList<>(columns);
        types.keySet().forEach(path -> untyped.remove(ColumnTypes.column(path)));
        return types.isEmpty()
                ? "none"
                : String.join(", ", ColumnTypes.entries(types))
                        + (untyped.isEmpty() ? "" : "; none for " + String.join(", ", untyped));
    }

    private static int printTypes(Invocation call) {
        try (Cluster cluster = Server.cluster(call)) {
            ViewDefinition view = known(cluster, call.word(0)).definition();
            call.out()
                    .println(
                            call.has("--json")
                                    ? Json.text(ColumnTypes.labels(view.types()))
                                    : RowTypes.of(call.word(0), view));
            if (view.types().isEmpty()) {
                call.err()
                        .println("Warning: the view has no types; run: tailrace views alter " + call.word(0)
                                + " --sample-types");
            }
            return 0;
        }
    }

    private static int describe(Invocation call) {
        try (Cluster cluster = Server.cluster(call)) {
            boolean isOutdated = HealthRequests.warnIfOutdated(call, cluster);
            ViewDescription view = known(cluster, call.word(0));
            if (call.has("--json")) {
                call.out().println(Json.text(view.fields()));
            } else {
                lines(view).forEach((title, text) -> call.out().printf("%-12s%s%n", title, text));
            }
            return isOutdated || isFailing(view) ? Failures.FAILED : 0;
        }
    }

    private static Map<String, String> lines(ViewDescription view) {
        ViewDefinition definition = view.definition();
        ViewStatus status = view.status();
        Map<String, String> lines = new LinkedHashMap<>();
        lines.put("View", status.name());
        lines.put("Source", definition.source() + (definition.acceptsIncomplete() ? ", which may be incomplete" : ""));
        lines.put(
                definition.hasParties() ? "Parties" : "Tenant", definition.by().orElse("none"));
        lines.put("Columns", String.join(", ", definition.columns()));
        lines.put("Types", types(definition.columns(), definition.types()));
        String group = definition.group().map(it -> ", in the group " + it).orElse("");
        lines.put("Claim", definition.claim().map(it -> it + group).orElse("none"));
        definition.members().ifPresent(it -> lines.put("Members", it + group));
        if (!definition.staff().isEmpty()) {
            lines.put("Staff", String.join(", ", definition.staff()));
        }
        lines.put("State", state(view));
        lines.put("Cause", status.cause());
        lines.put("Remedy", status.remedy());
        lines.put("Unfilled", fill(view));
        lines.put("Rows", status.rows() < 0 ? "unknown" : Long.toString(status.rows()));
        lines.put(
                "Lag",
                status.lagRecords() < 0
                        ? "unknown"
                        : TopicEdits.count(status.lagRecords(), "record")
                                + (status.state() != ViewStatus.State.CURRENT && status.lagMs() > 0
                                        ? ", " + StatusCommand.duration(status.lagMs())
                                        : ""));
        if (status.unreadableRows() > 0) {
            lines.put(
                    "Unreadable",
                    TopicEdits.count(status.unreadableRows(), "row") + "; the last: " + status.lastUnreadable());
        }
        lines.put("Leader", status.leader() < 0 ? "none" : "node " + status.leader());
        lines.put("Store", status.storeBytes() < 0 ? "unknown" : Math.ceilDiv(status.storeBytes(), 1 << 20) + " MiB");
        lines.values().removeIf(String::isEmpty);
        return lines;
    }

    private static boolean isFailing(ViewDescription view) {
        return view.status().state() == ViewStatus.State.HALTED || view.status().state() == ViewStatus.State.UNKNOWN;
    }

    private static List<String> names(List<ViewDescription> views) {
        return views.stream().map(it -> it.status().name()).toList();
    }
}
