// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The certificate that a node shows to others is replaced on disk while the node runs. */
@Tag("cluster")
class RenewedNodeCertificateIT {

    private static final String HOST = "127.0.0.1";

    /** Before a handshake at the port of the metadata log. */
    private static final String TLS = "TLS1";

    @TempDir
    Path dir;

    @Test
    void isShownAtAllThreePortsWithoutARestart() throws Exception {
        NodeIdentities identities = NodeIdentities.make(dir);
        try (ClusterProcesses node = new ClusterProcesses(dir, 1)) {
            node.start(1, identities.showing(identities.old()).toArray(new String[0]));
            node.eventually(() -> assertThat(shown(node.clusterPort(1))).containsExactly("CN=old", "CN=old", "CN=old"));
            node.eventually(() -> assertThat(node.printed(1)).anyMatch(line -> line.contains("serves after")));

            Files.move(
                    identities.fresh(),
                    identities.old(),
                    StandardCopyOption.REPLACE_EXISTING,
                    StandardCopyOption.ATOMIC_MOVE);

            node.eventually(
                    () -> assertThat(shown(node.clusterPort(1))).containsExactly("CN=fresh", "CN=fresh", "CN=fresh"));
        }
    }

    /** The holders of the certificates that the ports present. */
    private static List<String> shown(int firstPort) throws IOException, GeneralSecurityException {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            try (Socket socket = new Socket(HOST, firstPort + i)) {
                if (i == 0) {
                    askForTls(socket);
                }
                SSLSocket encrypted = (SSLSocket)
                        believingAll().getSocketFactory().createSocket(socket, HOST, socket.getPort(), true);
                encrypted.startHandshake();
                X509Certificate first = (X509Certificate) encrypted.getSession().getPeerCertificates()[0];
                names.add(first.getSubjectX500Principal().getName());
            }
        }
        return names;
    }

    private static void askForTls(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        in.readNBytes(in.readInt()); // its greeting
        new DataOutputStream(socket.getOutputStream()).write(("\0\0\0\4" + TLS).getBytes(US_ASCII));
        assertThat(in.readNBytes(in.readInt())).asString(US_ASCII).isEqualTo(TLS);
    }

    private static SSLContext believingAll() throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                null,
                new TrustManager[] {
                    new X509TrustManager() {
                        @Override
                        public void checkClientTrusted(X509Certificate[] chain, String authType) {}

                        @Override
                        public void checkServerTrusted(X509Certificate[] chain, String authType) {}

                        @Override
                        public X509Certificate[] getAcceptedIssuers() {
                            return new X509Certificate[0];
                        }
                    }
                },
                null);
        return context;
    }
}
