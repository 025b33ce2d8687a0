// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which of two clusters a command reaches, by options, variables and profiles. */
final class ProfilesIT {

    @TempDir
    static Path data;

    private static BrokerFixture first;
    private static BrokerFixture second;

    @TempDir
    Path home;

    private final Map<String, String> environment = new HashMap<>();

    @BeforeAll
    static void start() {
        first = BrokerFixture.start(data.resolve("first"));
        second = BrokerFixture.start(data.resolve("second"));
    }

    @AfterAll
    static void stop() {
        first.close();
        second.close();
    }

    @BeforeEach
    void nameBothClusters() {
        environment.put("XDG_CONFIG_HOME", home.toString());
        environment.put("TAILRACE_SERVER", first.address());
        run("profiles", "set", "b", "-s", second.address());
    }

    @Test
    void aProfileStoresAReferenceInsteadOfItsText() {
        environment.put("PROTOCOL", "PLAINTEXT");
        environment.put("SECRET", "hush");
        run("profiles", "set", "b", "-X", "config.providers=env", "-X", "ssl.key.password=${env:SECRET}");

        assertThat(home.resolve("tailrace/profiles/b.properties"))
                .content()
                .contains("SECRET}")
                .doesNotContain("hush");
        assertThat(run("topics", "create", "resolved", "-P", "b", "-X", "security.protocol=${env:PROTOCOL}"))
                .singleElement()
                .asString()
                .contains(second.address());
        run("topics", "delete", "resolved", "-P", "b");
    }

    @Test
    void aProfileOptionWinsOverTheVariable() {
        run("topics", "create", "keep");
        run("topics", "create", "keep", "-P", "b");

        assertThat(run("topics", "delete", "keep", "-P", "b"))
                .containsExactly("deleted keep (on " + second.address() + ")");

        assertThat(run("topics", "--names", "-s", first.address())).contains("keep");
        assertThat(run("topics", "--names", "-s", second.address())).doesNotContain("keep");
    }

    @Test
    void everyOptionWinsOverVariablesAndVariablesWinOverTheDefaultProfile() throws Exception {
        String servers = "bootstrap.servers=" + second.address();
        Path file = Files.writeString(home.resolve("client.properties"), servers);
        assertReaches(second, "--command-config", file.toString());
        assertReaches(second, "-X", servers);
        assertReaches(first, "-P", "b", "-X", servers, "-s", first.address());

        run("profiles", "use", "b");
        assertReaches(first);
        environment.remove("TAILRACE_SERVER");
        assertReaches(second);
        run("profiles", "set", "a", "-s", first.address());
        environment.put("TAILRACE_PROFILE", "a");
        assertReaches(first);
        assertReaches(second, "-P", "b");
    }

    @Test
    void aVariableThatOverridesTheProfileIsNamed() {
        String warning = "TAILRACE_SERVER sends commands to " + first.address() + ", not to " + second.address();
        assertThat(TypedLine.run(environment, "profiles", "use", "b").complaints())
                .contains(warning);
        assertThat(TypedLine.run(environment, "profiles").complaints()).contains(warning);
        TypedLine created = TypedLine.run(environment, "topics", "create", "astray");
        assertThat(created.complaints()).contains(warning).hasLineCount(1);
        assertThat(created.lines()).singleElement().asString().endsWith("(on " + first.address() + ")");
        assertThat(TypedLine.run(environment, "topics", "-P", "b").complaints()).isEmpty();

        run("profiles", "set", "a", "-s", first.address());
        environment.put("TAILRACE_PROFILE", "a");
        TypedLine listed = TypedLine.run(environment, "profiles");
        assertThat(listed.complaints())
                .contains("TAILRACE_PROFILE selects profile a, not b")
                .hasLineCount(1);
        assertThat(listed.lines())
                .filteredOn(line -> line.endsWith("yes"))
                .singleElement()
                .asString()
                .startsWith("a ");
    }

    @Test
    void aLoginOfTheProfileIsNotBlamedOnAnOption() {
        run("profiles", "set", "b", "--login", "alice:secret");
        assertThat(TypedLine.run(environment, "topics", "-P", "b").complaints())
                .contains("does not use SASL", "the profile in use");
    }

    @Test
    void settingsThatAreNotGivenStay() {
        run("profiles", "set", "b", "--login", "alice:secret");
        assertThat(run("profiles")).anyMatch(line -> line.matches("b +" + second.address() + " +SASL_PLAINTEXT .*"));
        run("profiles", "set", "b", "--tls");
        assertThat(run("profiles")).anyMatch(line -> line.matches("b +" + second.address() + " +SASL_SSL .*"));
        assertThat(run("profiles", "--names")).containsExactly("b");
    }

    @Test
    void aProfileHasAbsolutePaths() throws Exception {
        run("profiles", "set", "b", "-X", "ssl.truststore.location=ca.pem", "-X", "ssl.keystore.location=");

        Properties stored = new Properties();
        stored.load(new StringReader(Files.readString(home.resolve("tailrace/profiles/b.properties"))));
        assertThat(stored)
                .containsEntry(
                        "ssl.truststore.location",
                        Path.of("ca.pem").toAbsolutePath().toString())
                .containsEntry("ssl.keystore.location", "");
    }

    @Test
    void theVersionIsJsonOnRequest() {
        assertThat(run("version", "--json"))
                .singleElement()
                .asString()
                .startsWith("{\"version\":\"1.2.3\",\"commit\":\"abc123\",\"java\":");
        assertThat(run("version")).singleElement().asString().startsWith("tailrace 1.2.3");
    }

    private void assertReaches(BrokerFixture cluster, String... options) {
        String[] words = new String[options.length + 1];
        words[0] = "nodes";
        System.arraycopy(options, 0, words, 1, options.length);
        assertThat(run(words)).as(String.join(" ", words)).anyMatch(line -> line.contains(cluster.address()));
    }

    private List<String> run(String... words) {
        TypedLine line = TypedLine.run(environment, words);
        assertThat(line.code()).as(line.complaints()).isZero();
        return line.lines();
    }
}
