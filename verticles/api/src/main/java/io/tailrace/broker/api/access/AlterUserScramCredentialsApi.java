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
 * AlterUserScramCredentials, key 51, version 0 (KIP-554): makes users, changes their passwords, takes them away. The client sends the password salted and hashed, and what is kept is made of
 * that. What is asked for one user is done if none of it is wrong.
 */
public record AlterUserScramCredentialsApi(ControllerClient controller, Authorizer authorizer)
        implements KafkaApi<AlterUserScramCredentialsRequestData> {

    private static final long TIMEOUT_MS = 30_000;

    /** @param set empty to take the credential away */
    private record Wish(String user, ScramMechanism mechanism, Optional<ScramCredentialUpsertion> set) {}

    @Override
    public ApiKeys key() {
        return ApiKeys.ALTER_USER_SCRAM_CREDENTIALS;
    }

    @Override
    public Future<AlterUserScramCredentialsResponseData> handle(
            RequestContext context, AlterUserScramCredentialsRequestData request) {
        List<Wish> wishes = Stream.concat(
                        request.deletions().stream()
                                .map(it ->
                                        new Wish(it.name(), ScramMechanism.fromType(it.mechanism()), Optional.empty())),
                        request.upsertions().stream()
                                .map(it ->
                                        new Wish(it.name(), ScramMechanism.fromType(it.mechanism()), Optional.of(it))))
                .toList();
        Map<String, Outcome> outcomes = new LinkedHashMap<>();
        if (!new Permissions(authorizer, context).onCluster(AclOperation.ALTER)) {
            Outcome refused = Answer.refused(Errors.CLUSTER_AUTHORIZATION_FAILED);
            wishes.forEach(wish -> outcomes.put(wish.user(), refused));
            return Future.succeededFuture(response(outcomes));
        }
        Set<String> seen = new HashSet<>();
        for (Wish wish : wishes) {
            note(wish.user(), check(wish, seen), outcomes);
        }
        List<CredentialChange> changes = wishes.stream()
                .filter(wish -> isOk(wish.user(), outcomes))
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

    /** The first thing that is wrong counts for the user. */
    private static void note(String user, Outcome outcome, Map<String, Outcome> outcomes) {
        outcomes.merge(user, outcome, (before, now) -> before.isOk() ? now : before);
    }

    private static boolean isOk(String user, Map<String, Outcome> outcomes) {
        Outcome outcome = outcomes.get(user);
        return outcome != null && outcome.isOk();
    }

    private static Outcome check(Wish wish, Set<String> seen) {
        if (wish.user().isEmpty()) {
            return Outcome.refused(Errors.UNACCEPTABLE_CREDENTIAL, "Username must not be empty");
        }
        if (wish.mechanism() == ScramMechanism.UNKNOWN) {
            return Outcome.refused(Errors.UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism");
        }
        if (!seen.add(wish.mechanism() + " " + wish.user())) {
            return Outcome.refused(
                    Errors.DUPLICATE_RESOURCE, "A user credential cannot be altered twice in the same request");
        }
        return wish.set()
                .map(it -> checkStrength(it.iterations(), internal(wish.mechanism())))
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

    private static CredentialChange change(Wish wish) {
        return new CredentialChange(
                wish.user(),
                wish.mechanism().mechanismName(),
                wish.set().map(it -> credential(it, internal(wish.mechanism()))));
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

    /** The same in the words of the class that knows how to count with it. */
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
