// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.MirrorChange;
import io.tailrace.cluster.metadata.ProducerIdRanges;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;

/** Checks the settings of a new mirror against the source, and stores them. */
record MirrorStart(Vertx vertx, OwnCluster own) {
    /**
     * The result of a trial connection to the source.
     *
     * @param producerId a producer id that the source has assigned, which shows the range of ids that it uses; 0 if it
     *     denied the request, because every Kafka cluster uses at least the first range
     */
    private record Probe(MirrorSettings settings, long producerId) {}

    /** Starts the mirror, and returns the lines of the command's report. */
    Future<List<String>> run(MirrorSettings settings) {
        return logIn(settings)
                .recover(failure -> Future.failedFuture(
                        new MirrorException("Cannot use the source " + settings.source() + ": " + explain(failure))))
                .compose(this::define);
    }

    private static String explain(Throwable failure) {
        return MirrorException.reason(failure)
                + (failure instanceof DisconnectException
                        ? ". If it needs TLS or a login, add --source-tls or --source-login."
                        : "");
    }

    /**
     * Connects to the source. If no SASL mechanism is configured, it tries SCRAM before PLAIN, so that the password
     * itself is sent only to a source without SCRAM.
     */
    private Future<Probe> logIn(MirrorSettings settings) {
        if (!settings.mechanism().equals(MirrorSettings.ANY_MECHANISM)) {
            return probe(settings);
        }
        return probe(settings.withMechanism("SCRAM-SHA-512"))
                .recover(first -> !(first instanceof AuthenticationException)
                        ? Future.failedFuture(first)
                        : probe(settings.withMechanism("SCRAM-SHA-256")).recover(second -> {
                            if (!(second instanceof UnsupportedSaslMechanismException)) {
                                return Future.failedFuture(second);
                            }
                            return first instanceof UnsupportedSaslMechanismException
                                    ? probe(settings.withMechanism("PLAIN"))
                                    : Future.failedFuture(first);
                        }));
    }

    private Future<Probe> probe(MirrorSettings settings) {
        SourceCluster source = new SourceCluster(vertx, settings, own.seal());
        return source.topics(List.of())
                .compose(topics -> source.<InitProducerIdResponseData>askAny(
                                new InitProducerIdRequestData().setTransactionalId(null), 4)
                        .map(given ->
                                new Probe(settings.withClusterId(topics.clusterId()), Math.max(0, given.producerId()))))
                .onComplete(done -> source.close());
    }

    /**
     * Stores the mirror's settings in the metadata. It first raises this cluster's next producer id above the source's,
     * so that no local producer gets an id that occurs in copied records.
     */
    private Future<List<String>> define(Probe probe) {
        ClusterImage image = own.image();
        Optional<MirrorSettings> before = MirrorSettings.of(image);
        if (probe.settings().clusterId().equals(Optional.of(image.clusterId()))) {
            throw new MirrorException(
                    "The source has this cluster's id. Name the old cluster as the source, and this one with --server.");
        }
        if (before.isPresent()
                && !before.get().clusterId().equals(probe.settings().clusterId())) {
            throw new MirrorException("This cluster mirrors " + before.get().source()
                    + ", which is another cluster. Run tailrace mirror stop first.");
        }
        List<String> report =
                new ArrayList<>(List.of("Mirroring " + probe.settings().source() + "."));
        if (image.nextProducerId() > 0 && image.nextProducerId() < ProducerIdRanges.firstAbove(probe.producerId())) {
            report.add(
                    "Producers that used this cluster before may share ids with the source's. Before they write to switched topics, restart them,"
                            + " and give transactional ones a new transactional.id.");
        }
        MirrorSettings settings = probe.settings()
                .withEmptyAt(before.map(MirrorSettings::emptyAtMs)
                        .orElse(own.following().isEmpty() ? System.currentTimeMillis() : 0));
        return own.change(new ControllerRequest.RaiseEpochs(List.of(), probe.producerId()))
                .compose(raised -> {
                    boolean seals = own.seal().canSeal();
                    if (!seals && LoginSeal.hasSecrets(settings)) {
                        report.add("The source's login is stored unencrypted. Encryption needs cluster.secret.");
                    }
                    return vertx.executeBlocking(() -> seals ? own.seal().seal(settings) : settings, false);
                })
                .compose(stored -> own.change(new MirrorChange.Define(stored.values())))
                .map(report);
    }
}
