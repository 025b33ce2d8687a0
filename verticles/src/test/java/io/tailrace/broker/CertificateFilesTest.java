// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.HttpConfig;
import io.tailrace.broker.tls.FailedHandshakes;
import io.tailrace.broker.tls.TlsContext;
import io.tailrace.broker.tls.TrialHandshake;
import io.tailrace.cli.wire.Security;
import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.tls.CertificateChain;
import io.tailrace.protocol.tls.TlsStores;
import io.tailrace.support.Command;
import io.tailrace.support.LogLines;
import io.tailrace.support.TlsEngines;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files of OpenSSL at a start and at a reload. The client trusts only the root, and its handshakes run in memory. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
@ParameterizedClass
@MethodSource(TlsEngines.ALL)
final class CertificateFilesTest {

    private static final String PASSWORD = "changeit";
    private static final String OLD = "old.key old.crt middle.crt";
    private static final String NEW = "ec.key ec.crt middle.crt";
    private static final String LOCATION = "ssl.keystore.location";
    private static final String FAILED = "certificate-reload-failed";

    @TempDir
    static Path samples;

    @TempDir
    Path dir;

    @Parameter
    String engine;

    private final Map<String, String> settings = new HashMap<>();
    private MeterRegistry meters;
    private Instant now = Instant.now();
    private BrokerConfig config;
    private CertificateWatch watch;
    private TlsContext port;

    @BeforeAll
    static void createSamples() throws Exception {
        try (InputStream script =
                CertificateFilesTest.class.getClassLoader().getResourceAsStream("certificates/create.sh")) {
            Files.copy(script, samples.resolve("create.sh"));
        }
        Command.of("sh", "create.sh").in(samples).run().assertSuccess();
        X509Certificate root = TlsStores.of(Map.of("ssl.truststore.location", sample("root.crt")))
                .trust()
                .certificates()
                .getFirst();
        for (String type : List.of("jks", "pkcs12")) {
            KeyStore store = KeyStore.getInstance(type);
            store.load(null, null);
            store.setCertificateEntry("root", root);
            try (OutputStream file = Files.newOutputStream(samples.resolve("root." + type))) {
                store.store(file, PASSWORD.toCharArray());
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "rsa.key rsa.crt middle.crt, rsa",
        "pkcs8.key rsa.crt root.crt middle.crt, rsa",
        "rsa-aes.key rsa.crt middle.crt, rsa",
        "root.crt other.crt middle-expired.crt twin.crt middle.crt expired.crt ec.crt ec.crt rsa.crt p521.crt ec.key, ec",
        "p521.key p521.crt middle.crt, p521",
        "aes.key ec.crt middle.crt, ec",
        "des3.key ec.crt middle.crt, ec",
        "sha1.key ec.crt middle.crt, ec",
        "pbes1.key ec.crt middle.crt, ec",
        "ec-des3.key chain.p7b, ec",
        "bags.pem, ec",
        "ec.p12, ec"
    })
    void usableFilesAreServed(String parts, String subject) throws Exception {
        start(OLD);
        replace("server", parts);
        assertServes(subject);

        start(parts);
        assertServes(subject);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ed", "pss"})
    void keysThatBoringSslLacksNeedTheJvm(String type) throws Exception {
        String parts = type + ".key " + type + ".crt middle.crt";
        if (engine.equals("NATIVE")) {
            assertReloadRefused(parts, "ssl.engine is native");
            assertThatThrownBy(() -> start(parts)).hasMessageContaining("ssl.engine is native");
            settings.put("ssl.engine", "auto");
        }
        usableFilesAreServed(parts, type);
    }

    @ParameterizedTest
    @CsvSource({
        "empty, the file is empty",
        "ca.cnf, it is neither PEM",
        "ec.crt, there is no private key",
        "root.jks, there is no private key",
        "ec.key, there is no certificate",
        "ec.key cut.crt, is incomplete",
        "ec.key old.crt, the key is not that of the certificate",
        "locked.key ec.crt, ssl.key.password is wrong",
        "scrypt.key ec.crt, scrypt",
        "locked.p12, ssl.keystore.password is wrong",
        "cut.p12, damaged or incomplete"
    })
    void unusableFilesAreRefused(String parts, String cause) throws Exception {
        assertReloadRefused(parts, cause);
        assertThatThrownBy(() -> start(parts))
                .hasMessageContainingAll(dir.resolve("server").toString(), cause);
    }

    /** Release 0.6.0 started with these, and some clients accept them. */
    @ParameterizedTest
    @CsvSource({
        "future.crt middle.crt, is not valid before, certificate-unusable",
        "client.crt middle.crt, lacks serverAuth, certificate-unusable",
        "expired.crt middle.crt, has expired, certificate-expired",
        "ec.crt middle-expired.crt, the certificate CN=middle, certificate-expired",
        "ec.crt, the chain lacks the certificate CN=middle,",
        "ec.crt twin.crt, was not signed with,",
        "ec.crt middle.crt cut.crt, is incomplete,"
    })
    void doubtfulFilesStartAPortButReplaceNoGoodOne(String chain, String cause, String code) throws Exception {
        assertReloadRefused("ec.key " + chain, cause);

        start("ec.key " + chain);
        if (code != null) {
            assertProblem(code, cause);
        }
        replace("server", NEW);
        assertServes("ec");
    }

    @Test
    void aKeyThatFitsNoCipherSuiteFailsItsTrial() throws Exception {
        settings.put("ssl.cipher.suites", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");
        assertReloadRefused("rsa.key rsa.crt middle.crt", "a trial handshake fails");

        start("rsa.key rsa.crt middle.crt");
        assertProblem("certificate-unusable", "a trial handshake fails");
    }

    @Test
    void aFutureCertificateIsTakenWhenItsTimeComes() throws Exception {
        try (LogLines log = new LogLines(CertificateWatch.class.getName())) {
            assertReloadRefused("ec.key future.crt middle.crt", "is not valid before");
            poll(2 * PortCertificates.RETRY_POLLS);
            assertThat(log.messages())
                    .filteredOn(it -> it.contains("could not reload"))
                    .hasSize(1);
        }
        now = now.plus(Duration.ofDays(8));
        poll(PortCertificates.RETRY_POLLS);

        assertThat(watch.problems()).isEmpty();
        assertThatThrownBy(() -> handshake(Map.of()))
                .as("the client's clock has not moved")
                .hasStackTraceContaining("NotYetValid");
    }

    @ParameterizedTest
    @CsvSource({"shop.crt middle.crt, no longer names localhost", "stranger.crt, without its issuer CN=middle"})
    void aChangeThatMayBeDeliberateIsTakenWithAWarning(String chain, String loss) throws Exception {
        start(OLD);
        replace("server", "ec.key " + chain);
        assertProblem("certificate-changed", loss);
        replace("server", NEW);
        assertServes("ec");

        replace("server", "ec.key " + chain);
        poll(PortCertificates.NOTICE_POLLS);
        assertThat(watch.problems()).isEmpty();
    }

    @Test
    void aBadKeyStoreBlocksNeitherTheTrustStoreNorOtherPortsNorSettings() throws Exception {
        verifyClients("root.crt other.crt");
        settings.put("listener.name.http." + LOCATION, write("web", OLD));
        start(OLD);
        TlsContext web = watch.context(HttpConfig.WEB_SOCKET, TlsContext.Role.HTTP_SERVER)
                .orElseThrow()
                .load();
        Map<String, String> guest = Map.of(LOCATION, sample("ec.key guest.crt"));
        Map<String, String> member = Map.of(LOCATION, sample("ec.key client.crt middle.crt"));
        assertThat(handshake(guest)).isEqualTo("CN=old");

        write("server", "empty");
        write("web", NEW);
        replace("clients", "root.crt");
        config = config.with(Map.of("listener.name.http.ssl.client.auth", "none"));
        poll(1);

        assertProblem(FAILED, "listener SSL", "the file is empty");
        assertThatThrownBy(() -> handshake(guest)).isInstanceOf(SSLException.class);
        assertThat(handshake(member)).isEqualTo("CN=old");
        port = web;
        assertThat(handshake(Map.of())).isEqualTo("CN=ec");
    }

    @Test
    void aTrustStoreWithoutItsPasswordIsRefusedWhereItMatters() throws Exception {
        String cause = "ssl.truststore.password";
        verifyClients("root.jks");
        start(OLD);
        replace("clients", "root.pkcs12");
        assertProblem(FAILED, cause);
        assertThatThrownBy(() -> start(OLD)).hasMessageContainingAll("clients", cause);
        assertThatThrownBy(() -> TlsStores.ofClient(settings)).hasMessageContaining(cause);

        open(); // as a node with data does
        assertProblem("certificate-unusable", cause);

        settings.put("ssl.client.auth", "none");
        start(OLD);
        assertServes("old");
    }

    @Test
    void filesThatChangeDuringTheStartOrReturnLaterAreRead() throws Exception {
        start(OLD);
        write("server", NEW);
        open();
        poll(1);
        assertServes("ec");

        Files.delete(dir.resolve("server"));
        poll(2);
        assertProblem(FAILED, "there is no such file");
        replace("server", NEW);
        assertServes("ec");
    }

    @ParameterizedTest
    @CsvSource({"tls.key, tls.crt", "privkey.pem, fullchain.pem"})
    void twoFilesAreRenewedOneAfterTheOther(String key, String chain) throws Exception {
        write(key, "old.key");
        write(chain, "old.crt middle.crt");
        settings.put(LOCATION, dir.toString());
        start("empty");

        replace(key, "ec.key");
        assertProblem(FAILED, key, chain, "the key is not that of the certificate");
        replace(chain, "ec.crt middle.crt");
        assertServes("ec");
    }

    @Test
    void aPasswordFileMayComeFromWindows() throws Exception {
        Files.writeString(dir.resolve("password"), "\uFEFF" + PASSWORD + "\r\n");
        settings.put("config.providers", "directory");
        settings.put("ssl.key.password", "${directory:" + dir + ":password}");
        start("aes.key ec.crt middle.crt");
        assertServes("ec");
    }

    @Test
    void derAndPemCanBeCombined() throws Exception {
        settings.put(LOCATION, sample("ec.der key.der middle.crt"));
        start("empty");
        assertServes("ec");
    }

    @Test
    void pemMayBeSavedInAnyCommonWay() throws Exception {
        start(NEW);
        String pem = Files.readString(dir.resolve("server"));
        List<CertificateChain> expected = TlsStores.of(settings).identity().chains();
        for (String lineBreak : List.of("\r\n", "\r", " ", "\\n", "  \n\n\t", "")) {
            for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
                Files.write(dir.resolve("server"), ("\uFEFF" + pem.replace("\n", lineBreak)).getBytes(charset));
                assertThat(TlsStores.of(settings).identity().chains()).isEqualTo(expected);
            }
        }
        Map<String, String> inline = Map.of(
                "ssl.keystore.key", Files.readString(samples.resolve("ec.key")),
                "ssl.keystore.certificate.chain", Files.readString(samples.resolve("chain.p7b")),
                "ssl.truststore.certificates",
                        pem + Files.readString(samples.resolve("other.crt")).replaceAll("(?m)^", "# "));
        assertThat(TlsStores.of(inline).identity().chains()).isEqualTo(expected);
        assertThat(TlsStores.of(inline).trust().certificates())
                .hasSameElementsAs(expected.getFirst().certificates());
    }

    @Test
    void randomDamageIsToleratedOrRefusedWithTheFile() throws Exception {
        List<String> keys = List.of("ec.key", "ec-des3.key", "des3.key", "pbes1.key");
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            Path file = Path.of(write("fuzzed", keys.get(seed % keys.size()) + " ec.crt"));
            byte[] bytes = Files.readAllBytes(file);
            bytes[random.nextInt(bytes.length / 2)] = (byte) ('+' + random.nextInt(80));
            Files.write(file, bytes);
            try {
                TlsStores stores = TlsStores.of(Map.of(LOCATION, file.toString(), "ssl.key.password", PASSWORD));
                assertThat(stores.identity().chains()).as("seed " + seed).hasSize(1);
            } catch (IllegalArgumentException refused) {
                assertThat(refused)
                        .as("seed " + seed)
                        .hasMessageStartingWith(file + ": ")
                        .hasMessageNotContainingAny(": null", "out of bounds");
            }
        }
    }

    @Test
    void intermediatesAndAuthoritiesAreReportedBeforeTheyExpire() throws Exception {
        verifyClients("root.crt other.crt");
        start("ec.key ec.crt middle-ending.crt");
        assertProblem("certificate-expiring", "CN=middle of listener SSL");
        long expiry = (long) meters.get("tailrace.tls.certificate.expiry.timestamp.seconds")
                .gauge()
                .value();
        assertProblem("certificate-expiring", Instant.ofEpochSecond(expiry).toString());

        now = now.plus(Duration.ofDays(20));
        replace("server", NEW);
        assertProblem("certificate-expiring", "CN=other in the trust store");
    }

    @Test
    void failedHandshakesAreCountedAndSomeAreLogged() throws Exception {
        start(OLD);
        try (LogLines log = new LogLines(FailedHandshakes.class.getName()).withInfo()) {
            new EmbeddedChannel(port.newHandler(ByteBufAllocator.DEFAULT)).finishAndReleaseAll();
            for (int i = 0; i < 50; i++) {
                EmbeddedChannel channel = new EmbeddedChannel(port.newHandler(ByteBufAllocator.DEFAULT, "peer", 1));
                assertThatThrownBy(() -> channel.writeInbound(Unpooled.copiedBuffer("a password", UTF_8)))
                        .hasCauseInstanceOf(SSLException.class);
                channel.finishAndReleaseAll();
            }
            assertThat(meters.get("tailrace.tls.handshakes.failed").counter().count())
                    .isEqualTo(50);
            assertThat(log.messages())
                    .hasSizeBetween(10, 20)
                    .allMatch(it -> it.matches(".*listener SSL: remote=peer .*not an SSL/TLS record"));
        }
    }

    private void assertReloadRefused(String parts, String cause) throws Exception {
        start(OLD);
        replace("server", parts);
        assertProblem(FAILED, dir.resolve("server").toString(), cause);
        assertThat(handshake(Map.of())).isEqualTo("CN=old");
    }

    private void assertServes(String subject) throws Exception {
        assertThat(watch.problems()).isEmpty();
        assertThat(handshake(Map.of())).isEqualTo("CN=" + subject);
    }

    private void assertProblem(String code, String... texts) {
        assertThat(watch.problems())
                .extracting(Problem::code)
                .as("%s", watch.problems())
                .containsExactly(code);
        assertThat(watch.problems().getFirst().message()).contains(texts);
    }

    private void verifyClients(String authorities) throws IOException {
        settings.put("ssl.client.auth", "required");
        settings.put("ssl.truststore.location", write("clients", authorities));
    }

    private void start(String parts) throws IOException {
        settings.put("listeners", "SSL://localhost:0");
        settings.put("ssl.keystore.password", PASSWORD);
        settings.putIfAbsent("ssl.engine", engine);
        settings.putIfAbsent(LOCATION, write("server", parts));
        config = BrokerConfig.of(settings);
        CertificateWatch.checkFirstStart(config);
        open();
    }

    private void open() {
        meters = new SimpleMeterRegistry();
        watch = new CertificateWatch(() -> config, () -> now, meters);
        port = watch.context("SSL", TlsContext.Role.SERVER).orElseThrow().load();
        poll(1);
    }

    private void replace(String name, String parts) throws IOException {
        write(name, parts);
        poll(2);
    }

    private void poll(int times) {
        for (int i = 0; i < times; i++) {
            watch.poll();
        }
    }

    /** Joins samples into one file, and returns its path. */
    private String write(String name, String parts) throws IOException {
        try (OutputStream file = Files.newOutputStream(dir.resolve(name))) {
            for (String part : parts.split(" ", -1)) {
                Files.copy(samples.resolve(part), file);
            }
        }
        return dir.resolve(name).toString();
    }

    private static String sample(String names) {
        return Stream.of(names.split(" ", -1))
                .map(it -> samples.resolve(it).toString())
                .collect(Collectors.joining(","));
    }

    /** Returns the subject of the certificate that the client has verified. */
    private String handshake(Map<String, String> own) throws Exception {
        Map<String, String> properties = new HashMap<>(own);
        properties.put("ssl.truststore.location", sample("root.crt"));
        SSLEngine client = new Security(properties).sslContext().createSSLEngine("localhost", 1);
        client.setUseClientMode(true);
        SSLParameters parameters = client.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        client.setSSLParameters(parameters);
        TrialHandshake.play(client, port.newEngine(ByteBufAllocator.DEFAULT));
        return client.getSession().getPeerPrincipal().getName();
    }
}
