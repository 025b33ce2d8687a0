// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.token;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.access.DelegationToken;
import io.vertx.core.Future;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData.DescribeDelegationTokenOwner;
import org.apache.kafka.common.message.DescribeDelegationTokenResponseData;
import org.apache.kafka.common.message.DescribeDelegationTokenResponseData.DescribedDelegationToken;
import org.apache.kafka.common.message.DescribeDelegationTokenResponseData.DescribedDelegationTokenRenewer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.internals.SecurityUtils;

/**
 * DescribeDelegationToken, key 41, versions 1 to 3 (KIP-48): returns the tokens that the client owns, has requested,
 * may renew, or is authorized to describe.
 */
public record DescribeDelegationTokenApi(DelegationTokens tokens, Authorizer authorizer)
        implements KafkaApi<DescribeDelegationTokenRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.DESCRIBE_DELEGATION_TOKEN;
    }

    @Override
    public Future<DescribeDelegationTokenResponseData> handle(
            RequestContext context, DescribeDelegationTokenRequestData request) {
        Errors error = tokens.refusal(context);
        DescribeDelegationTokenResponseData response =
                new DescribeDelegationTokenResponseData().setErrorCode(error.code());
        if (error == Errors.NONE) {
            tokens.all().stream()
                    .filter(token -> token.expiresMs() > System.currentTimeMillis())
                    .filter(token -> isAskedFor(token, request.owners()) && maySee(context, token))
                    .forEach(token -> response.tokens().add(described(context, token)));
        }
        return Future.succeededFuture(response);
    }

    private static boolean isAskedFor(DelegationToken token, List<DescribeDelegationTokenOwner> owners) {
        return owners == null
                || owners.stream().anyMatch(it -> new KafkaPrincipal(it.principalType(), it.principalName())
                        .toString()
                        .equals(token.owner()));
    }

    private boolean maySee(RequestContext context, DelegationToken token) {
        return token.isOf(context.principal().toString())
                || authorizer.has(context, AclOperation.DESCRIBE, ResourceType.DELEGATION_TOKEN, token.id())
                || authorizer.has(context, AclOperation.DESCRIBE_TOKENS, ResourceType.USER, token.owner());
    }

    private DescribedDelegationToken described(RequestContext context, DelegationToken token) {
        KafkaPrincipal owner = SecurityUtils.parseKafkaPrincipal(token.owner());
        KafkaPrincipal requester = SecurityUtils.parseKafkaPrincipal(token.requester());
        DescribedDelegationToken described = new DescribedDelegationToken()
                .setPrincipalType(owner.getPrincipalType())
                .setPrincipalName(owner.getName())
                .setIssueTimestamp(token.issuedMs())
                .setExpiryTimestamp(token.expiresMs())
                .setMaxTimestamp(token.maxMs())
                .setTokenId(token.id())
                .setHmac(tokens.password(token.id()))
                .setRenewers(token.renewers().stream()
                        .map(SecurityUtils::parseKafkaPrincipal)
                        .map(it -> new DescribedDelegationTokenRenewer()
                                .setPrincipalType(it.getPrincipalType())
                                .setPrincipalName(it.getName()))
                        .toList());
        return context.apiVersion() < DelegationTokens.FIRST_WITH_REQUESTER
                ? described
                : described
                        .setTokenRequesterPrincipalType(requester.getPrincipalType())
                        .setTokenRequesterPrincipalName(requester.getName());
    }
}
