// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.Eventually;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code tailrace views} and the admin routes of views. Commands run as an administrator, and routes as a named user. */
@Timeout(300)
final class ViewCommandsIT {

    private static BrokerFixture node;

    @BeforeAll
    static void start(@TempDir Path dir) {
        node = BrokerFixture.start(
                dir,
                "http.authentication",
                "basic",
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:ANONYMOUS;User:admin");
        ok("users set admin --password secret");
        ok("users set mira --password secret");
        source("tickets");
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void aViewIsPreviewedCreatedChangedAndDeleted() {
        String create = "views create open --from tickets --by tenant_id --columns id --columns status";
        assertThat(ok(create + " --dry-run"))
                .contains("t1/1  {\"id\":1,\"status\":\"open\"}", "Left out: ", "note", "would create")
                .doesNotContain("private");
        assertThat(fails(1, "views open")).contains("there is no view open");

        assertThat(ok(create + " --wait")).endsWith("created the view open\nopen is current, with 3 rows");
        assertThat(fails(1, create)).contains("already exists");
        assertThat(run("views").lines()).anyMatch(it -> it.matches("open +tickets +\\w+ +3 +0 +0"));
        assertThat(ok("views list --names").lines()).contains("open").doesNotContain("tickets");
        assertThat(fails(1, "views describe opne")).contains("did you mean open?");

        ok("views alter open --claim org --group staff");
        assertThat(ok("views describe open")).contains("org, in the group staff");
        assertThat(fails(2, "views alter open --types note:text")).contains("--types has 'note'");
        assertThat(fails(2, "views alter open --claim org --no-claim")).contains("both set and remove");
        ok("views alter open --no-claim --members crews:depot --staff support,audit");
        assertThat(ok("views describe open"))
                .contains("Members     crews:depot, in the group staff\n", "Staff       support, audit\n");
        assertThat(fails(1, "views alter open --members tickets")).contains("tickets is not a view");
        ok("views alter open --no-members --no-staff");
        assertThat(ok("views open --json")).contains("\"claim\":null,\"group\":null");

        assertThat(fails(1, "views alter open --add-columns noet")).contains("has no column noet", "--no-check");
        assertThat(fails(2, "views alter open --add-columns a.b")).contains("--add-columns has 'a.b'");
        assertThat(ok("views alter open --add-columns note,id --wait")).endsWith("open is current, with 3 rows");
        assertThat(ok("views open --json")).contains("[\"id\",\"status\",\"note\"]", "\"fill\":null");

        assertThat(fails(1, "views skip open")).contains("nothing to skip");
        assertThat(fails(1, "views delete open tickets")).contains("there is no view tickets");
        assertThat(ok("views delete open")).isEqualTo("deleted open");
    }

    @Test
    void typesComeFromADeclarationOrASample() throws Exception {
        assertThat(ok("views create typed --from tickets --columns id,status --types status:uuid --wait"))
                .contains("Types: id:number, status:uuid");
        Eventually.await()
                .untilAsserted(() ->
                        assertThat(String.join("\n", run("status").lines())).contains("does not fit status:uuid"));
        assertThat(search("typed", "{'status':'open'}")).startsWith("400").contains("has the type uuid");

        assertThat(run("views alter typed --types status:date").complaints()).contains("do not fit status:date");
        ok("views alter typed --types status:text");
        assertThat(ok("views types typed"))
                .contains("export type TypedRow = {\n  id: number | null;\n  status: string | null;\n};");
        assertThat(search("typed", "{'id':'1','status':'open'}")).contains("200", "open");
        assertThat(search("typed", "{'status.x':1}")).startsWith("400").contains("can never match");
        assertThat(fails(2, "views alter typed --types id:money")).contains("The types are");

        assertThat(http("admin", "PATCH", "views/typed", "{'types':{'id':'bigint'}}"))
                .startsWith("200");
        assertThat(ok("views alter typed --sample-types")).contains("id:bigint, status:text");
        ok("views delete typed");
    }

    @Test
    void aViewThatWasCreatedBeforeItsSourceGetsTheTypesOfItsSchema() {
        ok("views create ahead --from behind --columns zip,due,n --types n:numeric --no-check");
        node.topic("behind", 1);
        String row =
                """
                {"schema":{"type":"struct","fields":[{"field":"zip","type":"string"},{"field":"n","type":"int32"},\
                {"field":"due","type":"int32","name":"io.debezium.time.Date"}]},"payload":{"zip":"9","n":1,"due":1}}""";
        node.produce(1, i -> new ProducerRecord<>("behind", "1", row));

        Eventually.await().untilAsserted(() -> assertThat(ok("views types ahead --json"))
                .isEqualTo("{\"n\":\"numeric\",\"zip\":\"text\",\"due\":\"date\"}"));
        ok("views delete ahead");
    }

    private static String search(String view, String tests) throws Exception {
        String filter = URLEncoder.encode(("{'json':" + tests + "}").replace('\'', '"'), UTF_8);
        return http("admin", "GET", "../topics/" + view + "/records?last=9&filter=" + filter, "");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            1 | --from tickets --columns id,stauts            | no column stauts .did you mean status?.*Its columns are .*note
            1 | --from tickets --columns id --by Tenant_ID    | did you mean tenant_id
            1 | --from ticket --columns id                    | there is no topic ticket; did you mean tickets
            2 | --from tickets                                | --columns .*tenant_id
            2 | --columns id                                  | --from TOPIC
            2 | --from tickets --columns id --claim org       | --claim needs --by
            2 | --from tickets --columns after.id             | one top-level field
            2 | --from tickets --columns id --by id --by note | only one --by
            2 | --from tickets --columns id --by id,note      | --columns must list note
            2 | --from tickets --columns id --by id..x        | is not a path
            2 | --from tickets --columns id,note --by id,note --claim org | ROLE=VALUE
            1 | --from tickets --columns id --by id.*         | column .id. is not an array
            """)
    void aBadDefinitionCreatesNothing(int code, String options, String message) {
        assertThat(fails(code, "views create bad " + options)).containsPattern(message);
        assertThat(ok("topics --names").lines()).doesNotContain("bad");
    }

    @Test
    void thePreviewReportsWhatIsWrongWithTheSource() {
        String create = "views create odd-view --from odd --columns id --dry-run";
        ok(create + " --no-check");
        node.topic("odd", 1);
        assertThat(run(create).complaints()).contains("the columns were not checked");
        node.produce(1, i -> new ProducerRecord<>("odd", "1", "no JSON"));
        assertThat(fails(1, create)).contains("no sampled record of odd gives a row");
        node.produce(1, i -> new ProducerRecord<>("odd", "1", "{\"id\":\"" + "é".repeat(40_000) + "\"}"));
        ok("topics trim odd --before 1");
        assertThat(fails(1, create)).contains("has lost its first records", "--accept-incomplete");
        assertThat(ok(create + " --accept-incomplete")).contains("éé...");
        String withDefault =
                """
                {"schema":{"type":"struct","fields":[{"field":"t","optional":true,"default":1}]},"payload":{"id":2,"t":2}}""";
        node.produce(1, i -> new ProducerRecord<>("odd", "2", withDefault));
        String byTenant = create + " --accept-incomplete --by t";
        assertThat(run(byTenant).complaints()).contains("t is nullable and has a default");
        assertThat(run(byTenant + " --accept-default-tenant").complaints()).doesNotContain("default");
    }

    @Test
    void aSourceWithWhichTheViewWouldHaltIsRefused() {
        String create = "views create totals --from generated --columns id,total --dry-run";
        List<String> events = List.of(
                "{\"op\":\"r\",\"source\":{},\"after\":{\"id\":1,\"total\":2}}",
                "{\"op\":\"u\",\"source\":{},\"after\":{\"id\":1}}");
        node.topic("generated", 1);
        events.forEach(event -> node.produce(1, i -> new ProducerRecord<>("generated", "1", event)));

        assertThat(fails(1, create)).contains("lacks the column 'total'", "DROP EXPRESSION", "--no-check");
    }

    @Test
    void rowsThatTheSourceCannotFillAreReportedUntilTheyAreWrittenAgain() {
        source("expiring");
        ok("views create grown --from expiring --columns id --wait");
        ok("topics trim expiring --before 1");

        assertThat(fails(1, "views alter grown --add-columns status --wait"))
                .contains("66 % filled", "missing in 1 row", "new snapshot");
        assertThat(ok("views describe grown")).contains("Unfilled    status cannot be queried");

        node.produce(1, i -> new ProducerRecord<>("expiring", "0", "{\"id\":0,\"status\":\"new\"}"));
        Eventually.await()
                .untilAsserted(() -> assertThat(ok("views describe grown")).doesNotContain("filled"));
        ok("views delete grown");
    }

    @Test
    void deletingASourceNamesItsViewAndNeedsForce() {
        source("needed");
        ok("views create needy --from needed --columns id");
        assertThat(fails(1, "topics delete needed")).contains("needed is the source of the view needy", "--force");
        assertThat(ok("topics delete needed --force")).isEqualTo("deleted needed");
        ok("views delete needy");
    }

    @Test
    void aViewThatAUserMayOnlyReadIsNamedAsWithheld() {
        ok("views create readable --from tickets --columns id");
        ok("users set tom --password secret");
        ok("rules allow tom read --topic readable");
        Eventually.await().untilAsserted(() -> assertThat(http("tom", "GET", "views", ""))
                .contains("\"items\":[]", "\"withheld\":[\"readable\"]"));
        ok("views delete readable");
    }

    @Test
    void waitingEndsAtItsTimeoutAndKeepsTheView() {
        assertThat(fails(1, "views create early --from later --columns id --no-check --wait --timeout 0s"))
                .contains("timed out", "tailrace views describe early");
        ok("views delete early");
    }

    @Test
    void eachSkipPassesOneHalt() throws Exception {
        source("keyless");
        node.produce(2, i -> new ProducerRecord<>("keyless", null, "{\"id\":9}"));
        assertThat(fails(1, "views create halting --from keyless --columns id --wait"))
                .contains("has halted", "tailrace views skip halting");
        assertThat(run("views").code()).isOne();
        String skip =
                "{'skip':'" + new JsonObject(run("views halting -j").lines().getFirst()).getString("skip") + "'}";

        assertThat(http("admin", "POST", "views/halting/skip", skip)).startsWith("200");
        Eventually.await().untilAsserted(() -> assertThat(http("admin", "GET", "views/halting", ""))
                .contains("halted", "offset 4"));
        assertThat(http("admin", "POST", "views/halting/skip", skip)).startsWith("400");

        assertThat(ok("views skip halting")).contains("offset 4");
        Eventually.await().untilAsserted(() -> assertThat(ok("views halting")).contains("current"));
    }

    @Test
    void routesRejectUnknownFieldsAndOtherTopics() throws Exception {
        String view = "{'name':'routed','source':'tickets','by':'tenant_id','claim':'org','columns':";
        assertThat(http("admin", "POST", "views", view + "['stauts']}"))
                .startsWith("400")
                .contains("did you mean status?");
        assertThat(http("admin", "POST", "views", view + "'id'}"))
                .startsWith("400")
                .contains("a list of names");
        assertThat(http("admin", "POST", "views", view + "['id'],'groups':'staff'}"))
                .startsWith("400")
                .contains("groups");
        assertThat(http("admin", "POST", "views", view + "['id'],'validateOnly':true}"))
                .startsWith("200")
                .contains("t1/1");
        assertThat(http("admin", "GET", "views/routed", "")).startsWith("404");

        assertThat(http("admin", "POST", "views", view + "['id']}")).startsWith("200");
        assertThat(http("admin", "PATCH", "views/routed", "{'columns':['note']}"))
                .startsWith("400")
                .contains("cannot lose id");
        assertThat(http("admin", "PATCH", "views/routed", "{'columns':['id','stauts']}"))
                .startsWith("400")
                .contains("did you mean status?");
        assertThat(http("admin", "PATCH", "views/routed", "{'columns':['id','status']}"))
                .startsWith("200");
        assertThat(http("admin", "PATCH", "views/routed", "{'claim':null,'types':{'id':'bigint'}}"))
                .startsWith("200");
        assertThat(http("admin", "GET", "views?search=rout", ""))
                .contains("\"types\":{\"id\":\"bigint\"},\"claim\":null", "\"total\":1");
        assertThat(http("admin", "DELETE", "views/tickets", "")).startsWith("404");
        assertThat(http("admin", "DELETE", "views/routed", "")).startsWith("200");
    }

    @Test
    void aUserSeesOnlyWhatTheRulesAllow() throws Exception {
        ok("views create theirs --from tickets --columns id");
        ok("rules allow mira all --topic mine");
        // The rejection of a misspelt column would list the others.
        assertThat(http("mira", "POST", "views", "{'name':'mine','source':'tickets','columns':['x']}"))
                .startsWith("403")
                .doesNotContain("note");
        assertThat(List.of(
                        http("mira", "GET", "views/theirs", ""),
                        http("mira", "GET", "views/missing", ""),
                        http("mira", "PATCH", "views/theirs", "{'types':{}}"),
                        http("mira", "POST", "views/theirs/skip", "{'skip':'0:1'}"),
                        http("mira", "DELETE", "views/theirs", "")))
                .allMatch(it -> it.startsWith("403"));

        ok("rules allow mira read --topic tickets");
        assertThat(http("mira", "POST", "views", "{'name':'mine','source':'tickets','columns':['id']}"))
                .startsWith("200");
        Eventually.await().untilAsserted(() -> assertThat(http("mira", "GET", "views", ""))
                .contains("mine", "current", "\"total\":1"));

        source("secrets");
        ok("views create lent --from secrets --columns id");
        ok("rules allow mira all --topic lent");
        Eventually.await().untilAsserted(() -> assertThat(http("mira", "GET", "views/lent", ""))
                .startsWith("200"));
        for (String check : List.of("true", "false")) {
            assertThat(http("mira", "PATCH", "views/lent", "{'columns':['id','note'],'check':" + check + "}"))
                    .startsWith("403");
        }
    }

    private static void source(String topic) {
        node.topic(topic, 1);
        node.produce(
                3,
                i -> new ProducerRecord<>(
                        topic,
                        "" + i,
                        JsonObject.of("id", i, "tenant_id", "t" + i, "status", "open", "note", "private")
                                .encode()));
    }

    private static TypedLine run(String line) {
        return TypedLine.run(node.address(), new byte[0], line.split(" "));
    }

    private static String ok(String line) {
        TypedLine result = run(line);
        assertThat(result.code())
                .as("%s: %s%s", line, result.complaints(), result.lines())
                .isZero();
        return String.join("\n", result.lines());
    }

    private static String fails(int code, String line) {
        TypedLine result = run(line);
        assertThat(result.code())
                .as("%s: %s%s", line, result.complaints(), result.lines())
                .isEqualTo(code);
        return result.complaints();
    }

    /** Returns the status and the body. */
    private static String http(String user, String method, String path, String body) throws Exception {
        HttpResponse<String> response = Http.send(HttpRequest.newBuilder(
                        URI.create(node.web() + "v1/admin/" + path).normalize())
                .header(
                        "authorization",
                        "Basic " + Base64.getEncoder().encodeToString((user + ":secret").getBytes(UTF_8)))
                .header("content-type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"'))));
        return response.statusCode() + " " + response.body();
    }
}
