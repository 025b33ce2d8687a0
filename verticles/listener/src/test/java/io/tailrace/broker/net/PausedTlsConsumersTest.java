// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import static io.tailrace.broker.net.ListenerFixture.api;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ssl.ClientAuth;
import io.tailrace.broker.tls.TlsContext;
import io.tailrace.broker.tls.TlsEngine;
import io.tailrace.broker.tls.TlsSettings;
import io.tailrace.protocol.tls.TlsStores;
import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import io.tailrace.support.TlsEngines;
import io.vertx.core.Future;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A consumer whose program is busy reads nothing for a while, in the middle of a large fetch. */
@Tag("cluster")
final class PausedTlsConsumersTest {

    private static final String PASSWORD = "changeit";
    private static final int CONSUMERS = 12;
    private static final int FETCH_BYTES = 8 << 20;

    @TempDir
    Path directory;

    private final AtomicInteger fetches = new AtomicInteger();

    /** Memory is short from 2 MiB on, which two consumers with a full queue of 1 MiB would reach. */
    @ParameterizedTest
    @MethodSource(TlsEngines.ALL)
    void holdLittleMemoryAndStayConnected(TlsEngine engine) throws Exception {
        Path keys = createKeyStore();
        SSLContext trusting = trusting(keys);
        Path segment = Files.write(directory.resolve("segment"), new byte[FETCH_BYTES]);
        List<RawClient> consumers = new ArrayList<>();
        try (FileChannel file = FileChannel.open(segment);
                ListenerFixture listener = start(engine, keys, new ResponseMemory(4 << 20), file)) {
            for (int i = 0; i < CONSUMERS; i++) {
                RawClient consumer = new RawClient(trusting.getSocketFactory().createSocket(), listener.port());
                consumers.add(consumer);
                // The first send runs the handshake, which must not wait for those of the other consumers.
                consumer.send(ApiKeys.FETCH, 12, 1, new FetchRequestData());
            }

            Eventually.until(() -> fetches.get() == CONSUMERS);
            TimeUnit.SECONDS.sleep(3); // twice the pause that the listener allows while memory is short

            for (RawClient consumer : consumers) {
                assertThat(consumer.receive().remaining()).isGreaterThan(FETCH_BYTES);
            }
        } finally {
            consumers.forEach(RawClient::close);
        }
    }

    private record FileRecords(FileChannel file) implements SlicedRecords {
        @Override
        public int sizeInBytes() {
            return FETCH_BYTES;
        }

        @Override
        public void writeTo(SliceSink sink) {
            sink.file(file, 0, FETCH_BYTES);
        }

        @Override
        public void release() {}
    }

    private ListenerFixture start(TlsEngine engine, Path keys, ResponseMemory responses, FileChannel file) {
        KeyManagerFactory identity = TlsStores.of(
                        Map.of("ssl.keystore.location", keys.toString(), "ssl.keystore.password", PASSWORD))
                .keys()
                .orElseThrow();
        TlsContext tls = new TlsContext(
                "listener SSL",
                TlsContext.Role.SERVER,
                new TlsSettings(
                        engine, identity, Optional.empty(), ClientAuth.NONE, false, Set.of("TLSv1.3"), List.of()));
        ListenerDependencies plain = ListenerDependencies.plain(ListenerFixture.budget());
        ListenerDependencies deps = new ListenerDependencies(
                new NodeMemory(plain.memory().frames(), plain.memory().heap(), responses),
                plain.counts(),
                plain.descriptors(),
                plain.admission(),
                plain.authenticators(),
                plain.throttle(),
                plain.metrics());
        return ListenerFixture.start(
                ListenerFixture.config().with(Optional.of(tls)), deps, api(ApiKeys.FETCH, (context, request) -> {
                    fetches.incrementAndGet();
                    FetchableTopicResponse topic = new FetchableTopicResponse().setTopic("t");
                    topic.partitions().add(new PartitionData().setRecords(new FileRecords(file)));
                    return Future.succeededFuture(new FetchResponseData().setResponses(List.of(topic)));
                }));
    }

    private Path createKeyStore() throws Exception {
        Path keys = directory.resolve("server.p12");
        String keytool = Command.jdkTool("keytool");
        List<String> command = new ArrayList<>(List.of(keytool, "-keystore", keys.toString(), "-storepass", PASSWORD));
        command.addAll(List.of("-genkeypair -alias server -keyalg EC -dname CN=server".split(" ")));
        Command.of(command).run().assertSuccess();
        return keys;
    }

    private static SSLContext trusting(Path keys) throws Exception {
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(KeyStore.getInstance(keys.toFile(), PASSWORD.toCharArray()));
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }
}
