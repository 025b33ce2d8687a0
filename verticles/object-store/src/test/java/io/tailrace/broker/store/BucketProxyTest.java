// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** A second bucket on loopback plays the proxy: for plain HTTP, a proxy receives the same requests with an absolute URI. */
@Isolated("changes system properties")
final class BucketProxyTest {

    private static final List<String> PROPERTIES = List.of("http.proxyHost", "http.proxyPort", "http.nonProxyHosts");

    private final Map<Object, Object> before = Map.copyOf(System.getProperties());
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void restoreProperties() {
        PROPERTIES.forEach(name -> System.getProperties().compute(name, (same, now) -> before.get(name)));
        vertx.close().await();
    }

    @Test
    void requestsGoToTheProxyOfTheJvm(@TempDir Path spool) throws IOException {
        SmallBucket direct = new SmallBucket(vertx);
        SmallBucket proxy = new SmallBucket(vertx);
        System.setProperty("http.proxyHost", proxy.endpoint.getHost());
        System.setProperty("http.proxyPort", Integer.toString(proxy.endpoint.getPort()));
        System.setProperty("http.nonProxyHosts", ""); // the default excludes loopback
        var address = new StoreAddress.InBucket(
                direct.endpoint, "us-east-1", "bucket", "", () -> new S3Login("test", "test-secret", ""));

        try (ObjectStore store = address.open(vertx, 60_000, spool);
                ObjectStore.Upload upload = store.create("x")) {
            upload.write(new byte[] {7}, 1);
            upload.finish();
            assertThat(store.read("x", 0, 1)).containsExactly(7);
        }

        assertThat(proxy.objects).containsOnlyKeys("x");
        assertThat(direct.puts).hasValue(0);
    }
}
