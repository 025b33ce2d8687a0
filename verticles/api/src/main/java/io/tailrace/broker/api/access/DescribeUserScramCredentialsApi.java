// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.access;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.access.DelegationToken;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/**
 * DescribeUserScramCredentials, key 50, version 0 (KIP-554): lists users with their SCRAM mechanisms and iteration
 * counts. It never returns salts or keys.
 */
public record DescribeUserScramCredentialsApi(MetadataView metadata, Authorizer authorizer)
        implements KafkaApi<DescribeUserScramCredentialsRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS;
    }

    @Override
    public Future<DescribeUserScramCredentialsResponseData> handle(
            RequestContext context, DescribeUserScramCredentialsRequestData request) {
        if (!new Permissions(authorizer, context).onCluster(AclOperation.DESCRIBE)) {
            Errors error = Errors.CLUSTER_AUTHORIZATION_FAILED;
            return Future.succeededFuture(new DescribeUserScramCredentialsResponseData()
                    .setErrorCode(error.code())
                    .setErrorMessage(error.message()));
        }
        Map<String, Map<String, String>> known =
                new TreeMap<>(metadata.image().access().credentials());
        known.values().removeIf(credentials -> credentials.containsKey(DelegationToken.MECHANISM));
        List<String> asked = request.users() == null || request.users().isEmpty()
                ? List.copyOf(known.keySet())
                : request.users().stream().map(UserName::name).toList();
        Set<String> seen = new HashSet<>();
        Set<String> twice = new HashSet<>();
        asked.stream().filter(user -> !seen.add(user)).forEach(twice::add);
        return Future.succeededFuture(new DescribeUserScramCredentialsResponseData()
                .setResults(asked.stream()
                        .distinct()
                        .map(user -> twice.contains(user)
                                ? refused(user, Errors.DUPLICATE_RESOURCE, "The user is named more than once: " + user)
                                : result(user, known.getOrDefault(user, Map.of())))
                        .toList()));
    }

    private static DescribeUserScramCredentialsResult result(String user, Map<String, String> credentials) {
        if (credentials.isEmpty()) {
            return refused(user, Errors.RESOURCE_NOT_FOUND, "There is no user with SCRAM credentials named " + user);
        }
        return new DescribeUserScramCredentialsResult()
                .setUser(user)
                .setCredentialInfos(new TreeMap<>(credentials)
                        .entrySet().stream()
                                .map(it -> new CredentialInfo()
                                        .setMechanism(ScramMechanism.forMechanismName(it.getKey())
                                                .type())
                                        .setIterations(ScramCredentialUtils.credentialFromString(it.getValue())
                                                .iterations()))
                                .toList());
    }

    private static DescribeUserScramCredentialsResult refused(String user, Errors error, String message) {
        return new DescribeUserScramCredentialsResult()
                .setUser(user)
                .setErrorCode(error.code())
                .setErrorMessage(message);
    }
}
