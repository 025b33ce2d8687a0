// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Two certificates that nodes show to others, one after the other, and the settings of nodes that believe both. */
public record NodeIdentities(Path old, Path fresh, Path trust) {

    public static NodeIdentities make(Path dir) throws Exception {
        Certificates certificates = new Certificates(dir);
        Path old = certificates.identity("old");
        Path fresh = certificates.identity("fresh");
        return new NodeIdentities(old, fresh, certificates.trusting("trust", old, fresh));
    }

    /** Of a node that speaks TLS only, with the certificate that it makes for itself. */
    public List<String> trusting() {
        List<String> settings = new ArrayList<>(List.of("cluster.tls", "required"));
        settings.addAll(store("truststore", trust));
        return settings;
    }

    /** Of a node that shows this certificate. */
    public List<String> showing(Path identity) {
        List<String> settings = trusting();
        settings.addAll(store("keystore", identity));
        return settings;
    }

    private static List<String> store(String kind, Path store) {
        String key = "listener.name.cluster.ssl." + kind;
        return List.of(
                key + ".location", store.toString(), key + ".type", "PKCS12", key + ".password", Certificates.PASSWORD);
    }
}
