// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ConfigException;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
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

    private final LiveConfig live;
    private final AtomicBoolean watching = new AtomicBoolean();

    /** The listeners whose expired certificate is logged. */
    private final Set<String> expired = new HashSet<>();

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
                || !live.get().cluster().certificateFiles().isEmpty();
    }

    private synchronized void step() {
        live.get().security().tls().forEach((listener, tls) -> {
            if (!tls.isExpired()) {
                expired.remove(listener);
            } else if (expired.add(listener)) {
                LOG.warn("the certificate of listener {} has expired, so clients reject it; renew it", listener);
            }
        });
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

    private static Map<Path, String> fileStates(BrokerConfig config) {
        Map<Path, String> files = new TreeMap<>();
        config.security().tls().values().forEach(tls -> tls.files().forEach(file -> files.put(file, state(file))));
        config.cluster().certificateFiles().forEach(file -> files.put(file, state(file)));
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
