// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ConfigException;
import io.tailrace.broker.config.TlsConfig;
import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.health.ProblemCode;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.KeyManagerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads the certificate of a listener or of this node when its file is replaced, as renewal tools do. An unusable file is
 * logged once, and the old certificate stays.
 *
 * <p>It polls the files' dates instead of using system notifications, which also works for links and network volumes.
 */
final class CertificateWatch {

    private static final Logger LOG = LoggerFactory.getLogger(CertificateWatch.class);

    /**
     * The polling interval. A file is reloaded only after it is unchanged for one interval, because it may be written
     * in pieces.
     */
    static final long INTERVAL_MS = 1_000;

    private static final String MISSING = "missing";

    /** A certificate is reported this long before it expires, or in the last fifth of a shorter life. */
    private static final Duration NOTICE = Duration.ofDays(14);

    private final LiveConfig live;
    private final AtomicBoolean watching = new AtomicBoolean();

    /** The state of each file at the last reload, and at the last poll. */
    private Map<Path, String> read;

    private Map<Path, String> seen;

    /** Reads file attributes, so it may block. */
    CertificateWatch(LiveConfig live) {
        this.live = live;
        this.read = fileStates(live.get());
        this.seen = read;
    }

    /**
     * Polls until Vert.x is closed. No timer runs while there is no certificate; a configuration change restarts it.
     */
    void start(Vertx vertx) {
        live.onChange(changed -> watch(vertx));
        watch(vertx);
    }

    private void watch(Vertx vertx) {
        if (hasCertificates() && watching.compareAndSet(false, true)) {
            schedulePoll(vertx);
        }
    }

    private void schedulePoll(Vertx vertx) {
        vertx.setTimer(INTERVAL_MS, due -> {
            if (!hasCertificates()) {
                watching.set(false);
                watch(vertx); // a certificate may have been added just now
                return;
            }
            Future<Object> polled = vertx.executeBlocking(() -> {
                step();
                return null;
            });
            polled.onFailure(failure -> LOG.error("could not check whether certificates changed", failure))
                    .onComplete(any -> schedulePoll(vertx));
        });
    }

    private boolean hasCertificates() {
        return !live.get().security().tls().isEmpty()
                || !live.get().cluster().tls().files().isEmpty();
    }

    private synchronized void step() {

        Map<Path, String> current = fileStates(live.get());
        boolean isSettled = current.equals(seen);
        seen = current;
        if (!isSettled || current.equals(read)) {
            return;
        }
        read = current;
        try {
            live.readFilesAgain();
            LOG.info("reloaded certificates; files={}", current.keySet());
        } catch (ConfigException unusable) {
            LOG.warn("could not reload certificates; keeping the current ones: {}", unusable.getMessage());
        }
    }

    /** Returns the node's certificates that have expired, or soon will. */
    static List<Problem> problems(BrokerConfig config, Instant now) {
        Map<String, KeyManagerFactory> stores = new TreeMap<>();
        config.security().tls().forEach((listener, tls) -> stores.put("listener " + listener, tls.keys()));
        config.cluster().tls().certificates().keys().ifPresent(keys -> stores.put("the cluster port", keys));
        List<Problem> problems = new ArrayList<>();
        stores.forEach((name, keys) -> TlsConfig.certificatesOf(keys).stream()
                .max(Comparator.comparing(X509Certificate::getNotAfter))
                .flatMap(it -> problem(
                        config.node().id(),
                        name,
                        it.getNotBefore().toInstant(),
                        it.getNotAfter().toInstant(),
                        now))
                .ifPresent(problems::add));
        return problems;
    }

    static Optional<Problem> problem(int nodeId, String owner, Instant start, Instant end, Instant now) {
        String subject = "the certificate of " + owner;
        if (now.isAfter(end)) {
            return Optional.of(ProblemCode.CERTIFICATE_EXPIRED.at(nodeId, subject + " has expired at " + end));
        }
        Duration notice =
                Collections.min(List.of(NOTICE, Duration.between(start, end).dividedBy(5)));
        return now.isAfter(end.minus(notice))
                ? Optional.of(ProblemCode.CERTIFICATE_EXPIRING.at(nodeId, subject + " expires at " + end))
                : Optional.empty();
    }

    private static Map<Path, String> fileStates(BrokerConfig config) {
        Map<Path, String> files = new TreeMap<>();
        config.security().tls().values().forEach(tls -> tls.files().forEach(file -> files.put(file, state(file))));
        config.cluster().tls().files().forEach(file -> files.put(file, state(file)));
        return files;
    }

    private static String state(Path file) {
        try {
            BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
            return now.lastModifiedTime() + " " + now.size() + " " + Objects.toString(now.fileKey());
        } catch (IOException gone) {
            return MISSING;
        }
    }
}
