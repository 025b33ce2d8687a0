// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.util.TrustManagerFactoryWrapper;
import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import io.tailrace.support.TlsEngines;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.JksOptions;
import io.vertx.core.net.NetServerOptions;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A server of Vert.x that tells each client its name. The clients use the JVM's TLS. */
@Tag("slow")
final class TlsContextTest {
    private static final String PASSWORD = "changeit";
    private static final String TLS_1_2_SUITE = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    private static final Set<String> VERSIONS = Set.of("TLSv1.2", "TLSv1.3");
    private static final Map<String, KeyStore> STORES = new HashMap<>();

    @TempDir
    static Path dir;

    private final Vertx vertx = Vertx.vertx();
    private final AtomicBoolean isRevoked = new AtomicBoolean();
    private TlsContext context;
    private int port;

    @BeforeAll
    static void createKeys() throws Exception {
        for (String type : List.of("EC", "RSA", "Ed25519")) {
            List<String> command = new ArrayList<>(List.of(
                    Command.jdkTool("keytool"), "-keystore", dir.resolve(type).toString(), "-storepass", PASSWORD));
            command.addAll(List.of(("-J-XX:TieredStopAtLevel=1 -genkeypair -keyalg " + type + " -dname CN=" + type
                            + (type.equals("RSA") ? " -keysize 2048" : ""))
                    .split(" ")));
            Command.of(command).run().assertSuccess();
            STORES.put(type, KeyStore.getInstance(dir.resolve(type).toFile(), PASSWORD.toCharArray()));
        }
    }

    @AfterEach
    void close() {
        vertx.close().await();
    }

    static Stream<Arguments> enginesAndVersions() {
        return TlsEngines.all().stream()
                .flatMap(engine -> VERSIONS.stream().map(version -> Arguments.of(engine, version)));
    }

    @ParameterizedTest
    @MethodSource("enginesAndVersions")
    void aResumedSessionSkipsTheFullHandshakeAndKeepsItsPrincipal(TlsEngine engine, String version) throws Exception {
        listen(verifying(engine, "RSA"));
        Client client = new Client("RSA", version);

        assertThat(List.of(client.greeting(), client.greeting(), client.greeting()))
                .containsOnly("CN=RSA");
        assertThat(client.fullHandshakes).isOne();
    }

    @ParameterizedTest
    @MethodSource("enginesAndVersions")
    void aClientWithoutACertificateResumesItsSession(TlsEngine engine, String version) throws Exception {
        listen(open(engine, "EC", VERSIONS, List.of()));
        Client client = new Client("EC", version);

        assertThat(List.of(client.greeting(), client.greeting())).containsOnly("anonymous");
        assertThat(client.fullHandshakes).isOne();
    }

    @ParameterizedTest
    @MethodSource("enginesAndVersions")
    void aSessionEndsWithTheRevocationOfItsCertificate(TlsEngine engine, String version) throws Exception {
        listen(verifying(engine, "RSA"));
        Client client = new Client("RSA", version);
        client.greeting();

        isRevoked.set(true);

        assertThatThrownBy(client::greeting).isInstanceOf(IOException.class);
        assertThat(client.fullHandshakes).isOne();
    }

    @ParameterizedTest
    @MethodSource("enginesAndVersions")
    void aSessionEndsWithItsTrustStore(TlsEngine engine, String version) throws Exception {
        listen(verifying(engine, "RSA"));
        Client client = new Client("RSA", version);
        client.greeting();

        context.renew(verifying(engine, "EC"));

        assertThatThrownBy(client::greeting).isInstanceOf(IOException.class);
        assertThat(client.fullHandshakes).isEqualTo(2);
        assertThat(new Client("EC", version).greeting()).isEqualTo("CN=EC");
    }

    @ParameterizedTest
    @MethodSource(TlsEngines.ALL)
    void onlyTheConfiguredVersionsAndCipherSuitesAreAccepted(TlsEngine engine) throws Exception {
        listen(open(engine, "RSA", Set.of("TLSv1.3"), List.of()));
        assertOnly("TLSv1.3", "TLSv1.2");
        context.renew(open(engine, "RSA", Set.of("TLSv1.2"), List.of()));
        assertOnly("TLSv1.2", "TLSv1.3");
        context.renew(open(engine, "EC", VERSIONS, BoringSsl.TLS_1_3_SUITES));
        assertOnly("TLSv1.3", "TLSv1.2");
        context.renew(open(engine, "EC", VERSIONS, List.of(TLS_1_2_SUITE)));
        assertThat(assertOnly("TLSv1.2", "TLSv1.3").cipherSuite).isEqualTo(TLS_1_2_SUITE);
    }

    @ParameterizedTest
    @EnabledOnOs(OS.LINUX)
    @CsvSource({"TLSv1.2, RSA", "TLSv1.3, EC"})
    void aSessionResumesAtAnotherNodeWhileItsSecretLives(String version, String key) throws Exception {
        TlsSettings settings = open(TlsEngine.NATIVE, key, VERSIONS, List.of());
        listenWithSecrets(settings, 1);
        Client early = new Client("EC", version);
        Client late = new Client("EC", version);
        early.greeting();
        late.greeting();

        listenWithSecrets(settings, 2, 1);
        assertThat(early.resumes()).isTrue();

        context.shareTickets(secrets(3, 2));
        assertThat(late.resumes()).isFalse();
        assertThat(late.resumes()).isTrue();
    }

    @ParameterizedTest
    @EnabledOnOs(OS.LINUX)
    @CsvSource({"TLSv1.2", "TLSv1.3"})
    void aRenewedCertificateEndsSharedSessionsAndSharesNewOnes(String version) throws Exception {
        listenWithSecrets(open(TlsEngine.NATIVE, "EC", VERSIONS, List.of()), 1);
        Client client = new Client("EC", version);
        client.greeting();

        context.renew(open(TlsEngine.NATIVE, "RSA", VERSIONS, List.of()));
        assertThat(client.resumes()).isFalse();

        listenWithSecrets(open(TlsEngine.NATIVE, "RSA", VERSIONS, List.of()), 1);
        assertThat(client.resumes()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("enginesAndVersions")
    void aPortThatVerifiesClientsKeepsItsOwnTicketKeys(TlsEngine engine, String version) throws Exception {
        listenWithSecrets(open(engine, "EC", VERSIONS, List.of()), 1);
        Client client = new Client("RSA", version);
        client.greeting();

        context.renew(verifying(engine, "RSA"));
        assertThat(client.greeting()).isEqualTo("CN=RSA");
        assertThat(client.resumes()).isTrue();

        listenWithSecrets(verifying(engine, "RSA"), 1);
        assertThat(client.resumes()).isFalse();
    }

    private void listenWithSecrets(TlsSettings settings, int... numbers) {
        listen(settings);
        context.shareTickets(secrets(numbers));
    }

    private static List<ByteBuffer> secrets(int... numbers) {
        return IntStream.of(numbers)
                .mapToObj(it -> ByteBuffer.allocate(32).putInt(0, it))
                .toList();
    }

    private Client assertOnly(String accepted, String rejected) throws Exception {
        assertThatThrownBy(new Client("EC", rejected)::greeting).isInstanceOf(IOException.class);
        Client client = new Client("EC", accepted);
        assertThat(client.greeting()).isEqualTo("anonymous");
        return client;
    }

    @ParameterizedTest
    @EnabledOnOs(OS.LINUX)
    @CsvSource({
        "EC, TLSv1.3, TLS_CHACHA20_POLY1305_SHA256, only some cipher suites of TLS 1.3",
        "RSA, TLSv1.2, TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384, ssl.cipher.suites has TLS_ECDHE_RSA",
        "EC, TLSv1.2 TLSv1.1, " + TLS_1_2_SUITE + ", ssl.enabled.protocols has TLSv1.1",
        "Ed25519, TLSv1.2, " + TLS_1_2_SUITE + ", the key store has a key of type EdDSA"
    })
    void settingsThatNeedTheJvmGetItUnlessBoringSslIsForced(String key, String versions, String suite, String reason)
            throws Exception {
        List<String> protocols = List.of(versions.split(" "));
        listen(open(TlsEngine.AUTO, "EC", VERSIONS, List.of()));
        assertThat(context.loaded().description()).isEqualTo("BoringSSL");
        context.renew(open(TlsEngine.AUTO, key, Set.copyOf(protocols), List.of(suite)));
        assertThat(context.loaded().description()).startsWith("the JVM's TLS, because " + reason);

        TlsSettings forced = open(TlsEngine.NATIVE, key, Set.copyOf(protocols), List.of(suite));
        assertThatThrownBy(new TlsContext("listener A", TlsContext.Role.SERVER, forced)::load)
                .hasMessageContaining("listener A cannot encrypt: ssl.engine is native, but " + reason);
        assertThatThrownBy(() -> context.renew(forced)).hasMessageContaining(reason);
        Client client = new Client("EC", protocols.getFirst());
        client.greeting();
        assertThat(client.cipherSuite).isEqualTo(suite);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aLibraryThatLoadsButCreatesNoContextLeadsToTheJvm() throws Exception {
        EngineContext.NativeFactory broken = (role, settings, jvm) -> {
            throw new SSLException("failed to create an SSL_CTX");
        };
        EngineContext auto =
                EngineContext.create(TlsContext.Role.SERVER, open(TlsEngine.AUTO, "EC", VERSIONS, List.of()), broken);

        assertThat(auto.netty()).isInstanceOf(JdkSslContext.class);
        assertThat(auto.description()).contains("failed to create an SSL_CTX");
        assertThatThrownBy(() -> EngineContext.create(
                        TlsContext.Role.SERVER, open(TlsEngine.NATIVE, "EC", VERSIONS, List.of()), broken))
                .hasMessageContainingAll("ssl.engine is native", "failed to create an SSL_CTX");
    }

    /** If BoringSSL accepts this client one day, {@code auto} may choose it for more ports. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void clientsWithKeysThatBoringSslCannotVerifyAreServedByDefault() throws Exception {
        listen(verifying(TlsEngine.AUTO, "Ed25519"));
        assertThat(new Client("Ed25519", "TLSv1.3").greeting()).isEqualTo("CN=Ed25519");

        context.renew(verifying(TlsEngine.NATIVE, "Ed25519"));
        assertThatThrownBy(new Client("Ed25519", "TLSv1.3")::greeting).isInstanceOf(IOException.class);
    }

    private void listen(TlsSettings settings) {
        context = new TlsContext("listener TEST", TlsContext.Role.SERVER, settings).load();
        NetServerOptions options = new NetServerOptions()
                .setSsl(true)
                .setSslEngineOptions(context.toEngineOptions())
                .setKeyCertOptions(new JksOptions());
        port = vertx.createNetServer(options)
                .exceptionHandler(rejected -> {})
                .connectHandler(socket -> {
                    Future<Void> unused = socket.write(name(socket.sslSession()) + "\n");
                })
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
    }

    private static String name(SSLSession session) {
        try {
            return session.getPeerPrincipal().getName();
        } catch (SSLPeerUnverifiedException none) {
            return "anonymous";
        }
    }

    private static TlsSettings open(TlsEngine engine, String key, Set<String> versions, List<String> suites)
            throws Exception {
        return new TlsSettings(engine, keys(key), Optional.empty(), ClientAuth.NONE, false, versions, suites);
    }

    /** Returns settings that trust one client until it is revoked. */
    private TlsSettings verifying(TlsEngine engine, String client) throws Exception {
        Certificate known = STORES.get(client).getCertificate("mykey");
        TrustManagerFactory trusted = trusting(shown -> known.equals(shown) && !isRevoked.get());
        return new TlsSettings(engine, keys("EC"), Optional.of(trusted), ClientAuth.REQUIRE, true, VERSIONS, List.of());
    }

    private static KeyManagerFactory keys(String type) throws Exception {
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(STORES.get(type), PASSWORD.toCharArray());
        return keys;
    }

    private static TrustManagerFactory trusting(Predicate<X509Certificate> isTrusted) {
        return new TrustManagerFactoryWrapper(new X509ExtendedTrustManager() {
            @Override
            public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
                if (!isTrusted.test(chain[0])) {
                    throw new CertificateException("not trusted");
                }
            }

            @Override
            public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
                checkClientTrusted(chain, authType);
            }

            @Override
            public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
                    throws CertificateException {
                checkClientTrusted(chain, authType);
            }

            @Override
            public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                    throws CertificateException {
                checkClientTrusted(chain, authType);
            }

            @Override
            public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
                    throws CertificateException {
                checkClientTrusted(chain, authType);
            }

            @Override
            public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                    throws CertificateException {
                checkClientTrusted(chain, authType);
            }

            @Override
            public X509Certificate[] getAcceptedIssuers() {
                return new X509Certificate[0];
            }
        });
    }

    /** A client that resumes its session if it can. It sees the server's certificate only in a full handshake. */
    private final class Client {
        private final SSLContext tls = SSLContext.getInstance("TLS");
        private final String version;
        int fullHandshakes;
        String cipherSuite = "";

        Client(String key, String version) throws Exception {
            this.version = version;
            tls.init(
                    keys(key).getKeyManagers(),
                    trusting(any -> ++fullHandshakes > 0).getTrustManagers(),
                    null);
        }

        boolean resumes() throws IOException {
            int before = fullHandshakes;
            greeting();
            return fullHandshakes == before;
        }

        /** The JVM finds a session by the server's port, so all servers appear to have one, as behind a load balancer. */
        private Socket connect() throws IOException {
            return new Socket("127.0.0.1", port) {
                @Override
                public int getPort() {
                    return 443;
                }
            };
        }

        String greeting() throws IOException {
            try (SSLSocket socket =
                    (SSLSocket) tls.getSocketFactory().createSocket(connect(), "127.0.0.1", 443, true)) {
                socket.setSoTimeout((int) Eventually.TIMEOUT.toMillis());
                socket.setEnabledProtocols(new String[] {version});
                String line = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
                        .readLine();
                if (line == null) {
                    throw new EOFException();
                }
                cipherSuite = socket.getSession().getCipherSuite();
                return line;
            }
        }
    }
}
