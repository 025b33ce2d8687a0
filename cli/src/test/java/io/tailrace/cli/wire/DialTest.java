// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The JVM tells the causes of failed handshakes only by their texts, so each one really fails here. */
final class DialTest {
    private static final String PASSWORD = "changeit";
    private static final String HOST = "127.0.0.1";
    private static final int TIMEOUT_MS = 120_000;
    private static final byte BAD_CERTIFICATE = 42;
    private static final byte CERTIFICATE_REQUIRED = 116;

    @TempDir
    static Path dir;

    private static SSLContext server;

    private interface Peer {
        void serve(Socket socket) throws IOException;
    }

    @BeforeAll
    static void createStores() throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(), "-storepass", PASSWORD));
        command.addAll(List.of(
                "-J-XX:TieredStopAtLevel=1 -genkeypair -keyalg EC -dname CN=elsewhere -keystore server".split(" ")));
        Process keytool = new ProcessBuilder(command)
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(keytool.getInputStream().readAllBytes(), US_ASCII);
        assertThat(keytool.waitFor()).as(output).isZero();
        server = new Security(store("keystore", "server")).sslContext();

        KeyStore empty = KeyStore.getInstance("PKCS12");
        empty.load(null, null);
        try (OutputStream file = Files.newOutputStream(dir.resolve("empty"))) {
            empty.store(file, PASSWORD.toCharArray());
        }
    }

    @Test
    void recognizesAPlainPort() throws Exception {
        assertThat(failureAfter("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII)))
                .contains("does not speak TLS");
        assertThat(failure(HOST, Map.of(), Socket::shutdownOutput)).contains("before it was encrypted");
    }

    @Test
    void recognizesAnUntrustedCertificate() throws Exception {
        assertThat(failure(HOST, Map.of(), DialTest::encrypt)).contains("is not trusted");
        assertThat(failure(HOST, store("truststore", "empty"), DialTest::encrypt))
                .contains("is not trusted");
    }

    @ParameterizedTest
    @ValueSource(strings = {HOST, "localhost"})
    void recognizesACertificateForAnotherName(String name) throws Exception {
        assertThat(failure(name, store("truststore", "server"), DialTest::encrypt))
                .contains("is for another name");
    }

    @ParameterizedTest
    @ValueSource(bytes = {BAD_CERTIFICATE, CERTIFICATE_REQUIRED})
    void recognizesTheAlertsForAMissingCertificate(byte description) throws Exception {
        byte[] fatalAlert = {21, 3, 3, 0, 2, 2, description};

        assertThat(failureAfter(fatalAlert)).contains("requires a client certificate");
    }

    private static Map<String, String> store(String kind, String name) {
        return Map.of("ssl." + kind + ".location", dir.resolve(name).toString(), "ssl." + kind + ".password", PASSWORD);
    }

    private static void encrypt(Socket socket) throws IOException {
        ((SSLSocket) server.getSocketFactory().createSocket(socket, null, true)).startHandshake();
    }

    private static String failureAfter(byte[] response) throws Exception {
        return failure(HOST, Map.of(), socket -> socket.getOutputStream().write(response));
    }

    /** Returns the message for a handshake with the peer, whose certificate should have the given name. */
    private static String failure(String name, Map<String, String> settings, Peer peer) throws Exception {
        try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getByName(HOST));
                Socket client = new Socket(HOST, port.getLocalPort());
                Socket accepted = port.accept()) {
            Thread.ofPlatform().daemon().start(() -> {
                try {
                    peer.serve(accepted);
                } catch (IOException expected) {
                    // The client ends the handshake.
                }
            });
            Address address = new Address(name, port.getLocalPort());
            IOException failure = catchThrowableOfType(
                    IOException.class, () -> new Security(settings).encrypt(client, address, TIMEOUT_MS));
            return Dial.toCommandException(address, failure).getMessage();
        }
    }
}
