// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.gateway.kafka.AdminException;
import io.tailrace.gateway.kafka.KafkaApis;
import io.tailrace.protocol.scram.SaltedPasswords;
import io.vertx.core.Future;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.Errors;

/** The admin routes for SCRAM users. The broker stores only salted passwords; salting takes milliseconds, so it runs on a worker. */
final class ScramUsers {

    private final SecureRandom random = new SecureRandom();
    private final KafkaApis apis;
    private final WorkerExecutor workers;

    ScramUsers(KafkaApis apis, WorkerExecutor workers) {
        this.apis = apis;
        this.workers = workers;
    }

    Future<JsonObject> list(AdminCall ask) {
        Page page = Page.of(ask);
        Predicate<String> search = ask.search();
        return described(ask, null)
                .map(found -> page.json(
                        found.stream().filter(user -> search.test(user.user())).toList(), ScramUsers::json));
    }

    private Future<List<DescribeUserScramCredentialsResult>> described(
            AdminCall ask, @org.jspecify.annotations.Nullable String user) {
        DescribeUserScramCredentialsRequestData request = new DescribeUserScramCredentialsRequestData()
                .setUsers(
                        user == null
                                ? null
                                : List.of(new DescribeUserScramCredentialsRequestData.UserName().setName(user)));
        return apis.ask(ask.visitor(), 0, request, DescribeUserScramCredentialsResponseData.class)
                .map(response -> {
                    AdminException.check(response.errorCode(), response.errorMessage());
                    return response.results();
                });
    }

    private static JsonObject json(DescribeUserScramCredentialsResult user) {
        JsonArray mechanisms = new JsonArray();
        user.credentialInfos()
                .forEach(info ->
                        mechanisms.add(ScramMechanism.fromType(info.mechanism()).mechanismName()));
        return new JsonObject().put("user", user.user()).put("mechanisms", mechanisms);
    }

    /** Adds a user, or changes a user's password. */
    Future<JsonObject> set(AdminCall ask) {
        String user = ask.required("user", String.class);
        String password = ask.required("password", String.class);
        String named = ask.field("mechanism", String.class);
        ScramMechanism mechanism =
                named == null ? ScramMechanism.SCRAM_SHA_512 : ScramMechanism.fromMechanismName(named);
        if (mechanism == ScramMechanism.UNKNOWN) {
            throw AdminException.invalid("mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512");
        }
        if (user.isEmpty() || password.isEmpty()) {
            throw AdminException.invalid("a user has a name and a password");
        }
        return workers.executeBlocking(
                        () -> SaltedPasswords.upsertion(user, password, mechanism.mechanismName(), random), false)
                .compose(credential ->
                        alter(ask, new AlterUserScramCredentialsRequestData().setUpsertions(List.of(credential))));
    }

    /** Deletes a user's credentials for all mechanisms. */
    Future<JsonObject> delete(AdminCall ask) {
        return described(ask, ask.name()).compose(found -> {
            AdminException.check(found.get(0).errorCode(), found.get(0).errorMessage());
            List<ScramCredentialDeletion> deletions = found.get(0).credentialInfos().stream()
                    .map(info ->
                            new ScramCredentialDeletion().setName(ask.name()).setMechanism(info.mechanism()))
                    .toList();
            return alter(ask, new AlterUserScramCredentialsRequestData().setDeletions(deletions));
        });
    }

    private Future<JsonObject> alter(AdminCall ask, AlterUserScramCredentialsRequestData request) {
        return apis.ask(ask.visitor(), 0, request, AlterUserScramCredentialsResponseData.class)
                .map(response -> {
                    var result = response.results().get(0);
                    if (result.errorCode() == Errors.RESOURCE_NOT_FOUND.code()) {
                        throw AdminException.notFound("there is no such user");
                    }
                    AdminException.check(result.errorCode(), result.errorMessage());
                    return new JsonObject();
                });
    }
}
