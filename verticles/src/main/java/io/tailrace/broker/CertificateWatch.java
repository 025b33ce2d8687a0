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
import java.util.Map;
import java.util.Objects;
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

    /** A file is read when it was the same for that long: it may be written in pieces. */
    static final long INTERVAL_MS = 1_000;

    private static final String MISSING = "missing";

    private final LiveConfig live;
    private final AtomicBoolean watching = new AtomicBoolean();

    /** What was read, and what was there when it was looked at last, by file. */
    private Map<Path, String> read;

    private Map<Path, String> seen;

    /** May wait for a disk. */
    CertificateWatch(LiveConfig live) {
        this.live = live;
        this.read = look(live.get());
        this.seen = read;
    }

    /** Until Vert.x is closed. Nothing wakes a node for it while there is no certificate: one comes with a change of the configuration. */
    void start(Vertx vertx) {
        live.onChange(changed -> watch(vertx));
        watch(vertx);
    }

    private void watch(Vertx vertx) {
        if (hasCertificates() && watching.compareAndSet(false, true)) {
            lookLater(vertx);
        }
    }

    private void lookLater(Vertx vertx) {
        vertx.setTimer(INTERVAL_MS, due -> {
            if (!hasCertificates()) {
                watching.set(false);
                watch(vertx); // one may have come just now
                return;
            }
            Future<Object> looked = vertx.executeBlocking(() -> {
                step();
                return null;
            });
            looked.onFailure(failure -> LOG.error("could not check whether certificates changed", failure))
                    .onComplete(any -> lookLater(vertx));
        });
    }

    private boolean hasCertificates() {
        return !live.get().security().tls().isEmpty()
                || !live.get().cluster().certificateFiles().isEmpty();
    }

    private synchronized void step() {
        Map<Path, String> there = look(live.get());
        boolean isSettled = there.equals(seen);
        seen = there;
        if (!isSettled || there.equals(read)) {
            return;
        }
        read = there;
        try {
            live.readFilesAgain();
            LOG.info("reloaded certificates; files={}", there.keySet());
        } catch (ConfigException unusable) {
            LOG.warn("listeners go on with the certificates that they have: {}", unusable.getMessage());
        }
    }

    private static Map<Path, String> look(BrokerConfig config) {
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
