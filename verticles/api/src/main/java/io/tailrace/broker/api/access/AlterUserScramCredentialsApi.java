// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.access;

import io.tailrace.broker.api.Answer;
import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.ControllerReply.CredentialsAltered;
import io.tailrace.cluster.metadata.ControllerRequest.AlterCredentials;
import io.tailrace.cluster.metadata.ControllerRequest.CredentialChange;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import java.security.GeneralSecurityException;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;

/**
 * AlterUserScramCredentials, key 51, version 0 (KIP-554): creates, changes and deletes SCRAM credentials. The client
 * sends the salted password, from which the stored credential is derived. If one change for a user is invalid, none of
 * that user's changes is applied.
 */
public record AlterUserScramCredentialsApi(ControllerClient controller, Authorizer authorizer)
        implements KafkaApi<AlterUserScramCredentialsRequestData> {

    private static final long TIMEOUT_MS = 30_000;

    /**
     * @param set the new credential; empty for a deletion
     */
    private record Alteration(String user, ScramMechanism mechanism, Optional<ScramCredentialUpsertion> set) {}

    @Override
    public ApiKeys key() {
        return ApiKeys.ALTER_USER_SCRAM_CREDENTIALS;
    }

    @Override
    public Future<AlterUserScramCredentialsResponseData> handle(
            RequestContext context, AlterUserScramCredentialsRequestData request) {
        List<Alteration> alterations = Stream.concat(
                        request.deletions().stream()
                                .map(it -> new Alteration(
                                        it.name(), ScramMechanism.fromType(it.mechanism()), Optional.empty())),
                        request.upsertions().stream()
                                .map(it -> new Alteration(
                                        it.name(), ScramMechanism.fromType(it.mechanism()), Optional.of(it))))
                .toList();
        Map<String, Outcome> outcomes = new LinkedHashMap<>();
        if (!new Permissions(authorizer, context).onCluster(AclOperation.ALTER)) {
            Outcome refused = Answer.refused(Errors.CLUSTER_AUTHORIZATION_FAILED);
            alterations.forEach(alteration -> outcomes.put(alteration.user(), refused));
            return Future.succeededFuture(response(outcomes));
        }
        Set<String> seen = new HashSet<>();
        for (Alteration alteration : alterations) {
            note(alteration.user(), check(alteration, seen), outcomes);
        }
        List<CredentialChange> changes = alterations.stream()
                .filter(alteration -> isOk(alteration.user(), outcomes))
                .map(AlterUserScramCredentialsApi::change)
                .toList();
        return controller.submit(new AlterCredentials(changes), TIMEOUT_MS).map(reply -> {
            List<Outcome> done = Answer.of(
                    reply,
                    CredentialsAltered.class,
                    CredentialsAltered::outcomes,
                    refused -> Collections.nCopies(changes.size(), refused));
            for (int i = 0; i < changes.size(); i++) {
                note(changes.get(i).user(), done.get(i), outcomes);
            }
            return response(outcomes);
        });
    }

    /** Records an outcome for a user. The first error wins. */
    private static void note(String user, Outcome outcome, Map<String, Outcome> outcomes) {
        outcomes.merge(user, outcome, (before, now) -> before.isOk() ? now : before);
    }

    private static boolean isOk(String user, Map<String, Outcome> outcomes) {
        Outcome outcome = outcomes.get(user);
        return outcome != null && outcome.isOk();
    }

    private static Outcome check(Alteration alteration, Set<String> seen) {
        if (alteration.user().isEmpty()) {
            return Outcome.refused(Errors.UNACCEPTABLE_CREDENTIAL, "Username must not be empty");
        }
        if (alteration.mechanism() == ScramMechanism.UNKNOWN) {
            return Outcome.refused(Errors.UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism");
        }
        if (!seen.add(alteration.mechanism() + " " + alteration.user())) {
            return Outcome.refused(
                    Errors.DUPLICATE_RESOURCE, "A user credential cannot be altered twice in the same request");
        }
        return alteration
                .set()
                .map(it -> checkStrength(it.iterations(), internal(alteration.mechanism())))
                .orElse(Outcome.ok());
    }

    private static Outcome checkStrength(
            int iterations, org.apache.kafka.common.security.scram.internals.ScramMechanism mechanism) {
        if (iterations < mechanism.minIterations()) {
            return Outcome.refused(Errors.UNACCEPTABLE_CREDENTIAL, "Too few iterations");
        }
        return iterations > mechanism.maxIterations()
                ? Outcome.refused(Errors.UNACCEPTABLE_CREDENTIAL, "Too many iterations")
                : Outcome.ok();
    }

    private static CredentialChange change(Alteration alteration) {
        return new CredentialChange(
                alteration.user(),
                alteration.mechanism().mechanismName(),
                alteration.set().map(it -> credential(it, internal(alteration.mechanism()))));
    }

    private static String credential(
            ScramCredentialUpsertion set, org.apache.kafka.common.security.scram.internals.ScramMechanism mechanism) {
        try {
            return ScramCredentialUtils.credentialToString(new ScramFormatter(mechanism)
                    .generateCredential(set.salt(), set.saltedPassword(), set.iterations()));
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("the JVM lacks " + mechanism.macAlgorithm(), missing);
        }
    }

    /** Converts the admin API's mechanism to the class that Kafka's SCRAM implementation uses. */
    private static org.apache.kafka.common.security.scram.internals.ScramMechanism internal(ScramMechanism mechanism) {
        return org.apache.kafka.common.security.scram.internals.ScramMechanism.forMechanismName(
                mechanism.mechanismName());
    }

    private static AlterUserScramCredentialsResponseData response(Map<String, Outcome> outcomes) {
        return new AlterUserScramCredentialsResponseData()
                .setResults(outcomes.entrySet().stream()
                        .map(it -> new AlterUserScramCredentialsResult()
                                .setUser(it.getKey())
                                .setErrorCode(it.getValue().error().code())
                                .setErrorMessage(Answer.message(it.getValue())))
                        .toList());
    }
}
