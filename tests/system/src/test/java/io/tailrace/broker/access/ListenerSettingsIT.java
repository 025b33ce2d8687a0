// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static io.tailrace.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.net.RawClient;
import io.tailrace.support.Http;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's keys for one listener or mechanism take effect, from the configuration and while the node runs. */
class ListenerSettingsIT {

    private static final String MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
    private static final String REAUTH = "listener.name.sasl_plaintext.plain.connections.max.reauth.ms";
    private static final String WEB_USERS = "listener.name.websocket.plain.sasl.jaas.config";

    @TempDir
    static Path dir;

    private static BrokerFixture node;
    private static Admin admin;

    @BeforeAll
    static void start() throws Exception {
        node = BrokerFixture.start(
                dir.resolve("data"),
                "listeners",
                "PLAINTEXT://127.0.0.1:0,FEW://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0",
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,FEW:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,SSL:SSL",
                "ssl.keystore.location",
                new Certificates(dir).identity("server").toString(),
                "ssl.keystore.password",
                Certificates.PASSWORD,
                "sasl.enabled.mechanisms",
                "PLAIN",
                "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                MODULE + "user_carol=\"cabbage\";",
                REAUTH,
                "3600000",
                "http.authentication",
                "basic",
                WEB_USERS,
                MODULE + "user_carol=\"cabbage\";");
        admin = node.admin();
    }

    @AfterAll
    static void stop() {
        admin.close();
        node.close();
    }

    @Test
    void aListenerServesNoMoreConnectionsThanItsOwnLimit() throws Exception {
        set("", "listener.name.few.max.connections", "3");

        eventually(() -> assertThat(servedOf(8, "FEW")).isEqualTo(3));
        assertThat(servedOf(8, "PLAINTEXT")).isEqualTo(8);
    }

    private static int servedOf(int count, String listener) throws IOException {
        List<RawClient> clients = new ArrayList<>();
        int served = 0;
        try {
            while (clients.size() < count) {
                clients.add(new RawClient(port(listener)));
                try {
                    clients.getLast().send(ApiKeys.API_VERSIONS, 0, 1, new ApiVersionsRequestData());
                    clients.getLast().receive();
                    served++;
                } catch (IOException refused) {
                    // The count shows it.
                }
            }
        } finally {
            clients.forEach(RawClient::close);
        }
        return served;
    }

    @Test
    void aLoginLastsAsLongAsItsMechanismAllows() throws Exception {
        assertThat(sessionLifetimeMs()).isEqualTo(3_600_000);

        set("1", REAUTH, "7200000");

        eventually(() -> assertThat(sessionLifetimeMs()).isEqualTo(7_200_000));
    }

    private static long sessionLifetimeMs() throws IOException {
        try (RawClient client = new RawClient(port("SASL_PLAINTEXT"))) {
            client.send(ApiKeys.SASL_HANDSHAKE, 1, 1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
            client.receive(ApiKeys.SASL_HANDSHAKE, 1, 1, new SaslHandshakeResponseData());
            byte[] login = "\0carol\0cabbage".getBytes(UTF_8);
            client.send(ApiKeys.SASL_AUTHENTICATE, 1, 2, new SaslAuthenticateRequestData().setAuthBytes(login));
            return client.receive(ApiKeys.SASL_AUTHENTICATE, 1, 2, new SaslAuthenticateResponseData())
                    .sessionLifetimeMs();
        }
    }

    @Test
    void versionsCiphersAndClientAuthenticationOfTlsChangeWhileTheNodeRuns() throws Exception {
        String cipher = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
        assertThat(handshake()).startsWith("TLSv1.3");

        set("1", "listener.name.ssl.ssl.enabled.protocols", "TLSv1.2");
        set("1", "listener.name.ssl.ssl.cipher.suites", cipher);
        eventually(() -> assertThat(handshake()).isEqualTo("TLSv1.2 " + cipher));

        set("1", "listener.name.ssl.ssl.client.auth", "required");
        eventually(() -> assertThatThrownBy(ListenerSettingsIT::handshake).isInstanceOf(IOException.class));
    }

    private static String handshake() throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        try (SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port("SSL"))) {
            socket.startHandshake();
            return socket.getSession().getProtocol() + " " + socket.getSession().getCipherSuite();
        }
    }

    @Test
    void theHttpPortFollowsAChangeOfItsUsers() throws Exception {
        assertThat(statusFor("carol:cabbage")).isEqualTo(200);

        set("1", WEB_USERS, MODULE + "user_dave=\"daisy\";");

        eventually(() -> assertThat(statusFor("dave:daisy")).isEqualTo(200));
        assertThat(statusFor("carol:other")).isEqualTo(401);
    }

    private static int statusFor(String login) throws Exception {
        String header = "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
        return Http.get(node.web() + "/v1/admin/cluster", "Authorization", header)
                .statusCode();
    }

    @Test
    void aChangeForAllNodesThatNoNodeCouldLoadIsRejected() {
        assertThatThrownBy(() -> set("", "max.connections.per.ip.overrides", "127.0.0.1=5"))
                .hasCauseInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("must be address:connections");
    }

    private static int port(String listener) {
        return Integer.parseInt(node.address(listener).replaceFirst(".*:", ""));
    }

    /** @param nodeId empty for all nodes */
    private static void set(String nodeId, String key, String value) throws Exception {
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, nodeId), List.of(change)))
                .all()
                .get();
    }
}
