// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import static io.tailrace.client.RecordFormat.strings;

import io.tailrace.bench.servers.ViewBuilds;
import io.tailrace.client.Query;
import io.vertx.core.json.JsonObject;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The first build of a view and its queries, and the same in PostgreSQL. All queries are about the large tenant. */
final class ViewJobs {

    private static final int QUERIES = 50;
    private static final int PAGE_ROWS = 50;
    private static final String OF_TENANT = " from ROWS where tenant = '" + Input.LARGE_TENANT + "'";

    /**
     * One query in the forms of both sides.
     *
     * @param options the fields of a request for rows
     * @param checksum the sum of the references and the figures in the result
     */
    private record Question(JsonObject options, String sql, long checksum) {}

    private interface Asker {
        Question about(Input input);
    }

    static final Job BUILD = Job.of("a view", trial -> {
        String source = trial.source();
        String view = "view-" + UUID.randomUUID();
        trial.timed(() -> build(trial, view, source));
        trial.atEnd(() -> trial.http().send("DELETE", "/v1/admin/views/" + view, ""));
        trial.expect(trial.input().checksum(), KafkaJobs.read(trial, view));
    });

    static final Job HTTP_PAGE = byHttp(ViewJobs::page);
    static final Job HTTP_COUNTS = byHttp(ViewJobs::counts);
    static final Job HTTP_SEARCH = byHttp(ViewJobs::search);
    static final Job POSTGRES_PAGE = byPostgres(ViewJobs::page);
    static final Job POSTGRES_COUNTS = byPostgres(ViewJobs::counts);
    static final Job POSTGRES_SEARCH = byPostgres(ViewJobs::search);

    static final Job JAVA_PAGE = Job.of("the Java client", trial -> {
        Question page = page(trial.input());
        var queries = JavaJobs.client(trial).queries(JavaJobs.url(trial), strings(), strings());
        Query query = Query.of(view(trial))
                .filter(page.options().getJsonObject("filter"))
                .orderBy(page.options().getString("orderBy"))
                .limit(PAGE_ROWS);
        repeat(
                trial,
                page,
                () -> JavaJobs.await(queries.query(query)
                        .map(result -> result.total()
                                + result.rows().stream()
                                        .mapToLong(it -> Input.checksum(it.value()))
                                        .sum())));
    });

    static final Job CLIENT_JS_PAGE = Job.of("client.js", trial -> {
        Question page = page(trial.input());
        int repeats = trial.repeats(QUERIES);
        trial.shell().set("OPTIONS", page.options()).set("REPEATS", repeats);
        PageJobs.run(trial, "query", view(trial), repeats * page.checksum());
    });

    static final Job COMMAND_ALL = Job.command("tailrace query", trial -> {
        trial.shell().set("TOPIC", view(trial));
        trial.timedScript(trial.input().checksum(), "tailrace query $TOPIC --all --json");
    });

    static final Job POSTGRES_ALL = Job.command(
            "PostgreSQL, as JSON",
            trial -> Postgres.timed(trial, trial.input().checksum(), "select to_json(it) from ROWS it order by id;"));

    static final Job POSTGRES_GET = Job.command("PostgreSQL, by its primary key", trial -> {
        List<Input.Row> rows = trial.input().sample(trial.repeats(HttpJobs.GETS));
        Postgres.timed(
                trial,
                Input.checksum(rows),
                rows.stream()
                        .map(it -> "select * from ROWS where id = " + it.id() + ";\n")
                        .collect(Collectors.joining()));
    });

    private ViewJobs() {}

    private static void build(Trial trial, String view, String source) throws Exception {
        trial.http()
                .post(
                        "/v1/admin/views",
                        JsonObject.of("name", view, "source", source, "by", "tenant", "columns", Input.COLUMNS));
        ViewBuilds.awaitRows(trial.http().address(), view, trial.input().size());
    }

    private static String view(Trial trial) throws Exception {
        return trial.site().once("view of " + trial.input().size(), () -> {
            String view = "view-" + UUID.randomUUID();
            build(trial, view, trial.source());
            ViewBuilds.awaitColumns(trial.http().address());
            return view;
        });
    }

    private static Question page(Input input) {
        String status = input.row(0).status();
        Question page =
                page(input, "status = '" + status + "'", row -> row.status().equals(status));
        page.options().getJsonObject("filter").put("json", JsonObject.of("status", status));
        return page;
    }

    private static Question search(Input input) {
        Question page =
                page(input, "(city ilike '%zuri%' or customer ilike '%zuri%' or note ilike '%zuri%')", row -> row.city()
                        .equals(Input.RARE_CITY));
        page.options().put("search", "zuri").put("searchIn", List.of("city", "customer", "note"));
        return page;
    }

    /** Asks for the newest matching rows, and for the number of all that match. */
    private static Question page(Input input, String where, Predicate<Input.Row> test) {
        List<Input.Row> rows = ofTenant(input).stream().filter(test).toList();
        List<Input.Row> newest = rows.stream()
                .sorted(Comparator.comparing(Input.Row::createdAt).reversed())
                .limit(PAGE_ROWS)
                .toList();
        String matching = OF_TENANT + " and " + where;
        return new Question(
                options().put("orderBy", "-created_at").put("limit", PAGE_ROWS),
                "select *" + matching + " order by created_at desc limit " + PAGE_ROWS + "\\; select '" + Input.MARK
                        + "' || count(*)" + matching + ";",
                Input.checksum(newest) + rows.size());
    }

    /** The checksum has the squares of the counts, because their plain sum would not show a row under a wrong status. */
    private static Question counts(Input input) {
        List<Input.Row> rows = ofTenant(input);
        return new Question(
                options()
                        .put("limit", 0)
                        .put("total", false)
                        .put("countBy", "status")
                        .put("sum", "amount"),
                "select '" + Input.MARK + "' || count(*) * count(*) + sum(amount)" + OF_TENANT + " group by status;",
                rows.stream().mapToLong(Input.Row::amount).sum()
                        + squares(rows.stream()
                                .collect(Collectors.groupingBy(Input.Row::status, Collectors.counting()))
                                .values()));
    }

    private static long squares(Collection<Long> counts) {
        return counts.stream().mapToLong(count -> count * count).sum();
    }

    private static JsonObject options() {
        return JsonObject.of("filter", JsonObject.of("keyPrefix", Input.LARGE_TENANT + "/"));
    }

    private static List<Input.Row> ofTenant(Input input) {
        return input.rows()
                .filter(row -> row.tenant().equals(Input.LARGE_TENANT))
                .toList();
    }

    private static Job byHttp(Asker asker) {
        return Job.of("HTTP", trial -> {
            Question question = asker.about(trial.input());
            String path = HttpJobs.path(view(trial), "rows");
            repeat(trial, question, () -> {
                String text = trial.http().post(path, question.options());
                JsonObject result = new JsonObject(text);
                if (!result.containsKey("counts")) {
                    return Input.checksum(text) + result.getLong("total");
                }
                return Long.parseLong(result.getJsonObject("sums").getString("amount"))
                        + squares(result.getJsonArray("counts").stream()
                                .map(it -> ((JsonObject) it).getLong("count"))
                                .toList());
            });
        });
    }

    private static void repeat(Trial trial, Question question, Callable<Long> ask) throws Exception {
        int repeats = trial.repeats(QUERIES);
        trial.timed(repeats * question.checksum(), () -> {
            long sum = 0;
            for (int i = 0; i < repeats; i++) {
                sum += ask.call();
            }
            return sum;
        });
    }

    private static Job byPostgres(Asker asker) {
        return Job.command("PostgreSQL", trial -> {
            Question question = asker.about(trial.input());
            int repeats = trial.repeats(QUERIES);
            Postgres.timed(trial, repeats * question.checksum(), (question.sql() + "\n").repeat(repeats));
        });
    }
}
