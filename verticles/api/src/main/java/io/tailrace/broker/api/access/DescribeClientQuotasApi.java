// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.access;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.access.AccessImage;
import io.tailrace.cluster.access.AddressQuotas;
import io.tailrace.cluster.access.QuotaEntity;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntityData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntryData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;
import org.jspecify.annotations.Nullable;

/** DescribeClientQuotas, key 48, versions 0 and 1 (KIP-546): the quotas of the users, clients and addresses that match a filter. */
public record DescribeClientQuotasApi(MetadataView metadata, Authorizer authorizer)
        implements KafkaApi<DescribeClientQuotasRequestData> {

    private static final Set<String> TYPES =
            Set.of(ClientQuotaEntity.USER, ClientQuotaEntity.CLIENT_ID, ClientQuotaEntity.IP);

    /** @param entity name by type; {@link QuotaEntity#EACH} for the default */
    private record Quota(TreeMap<String, String> entity, Map<String, Double> values) {}

    @Override
    public ApiKeys key() {
        return ApiKeys.DESCRIBE_CLIENT_QUOTAS;
    }

    @Override
    public Future<DescribeClientQuotasResponseData> handle(
            RequestContext context, DescribeClientQuotasRequestData request) {
        if (!new Permissions(authorizer, context).onCluster(AclOperation.DESCRIBE_CONFIGS)) {
            return Future.succeededFuture(refused(Errors.CLUSTER_AUTHORIZATION_FAILED, null));
        }
        Set<String> types = new HashSet<>();
        for (ComponentData component : request.components()) {
            String type = component.entityType();
            if (!type.isEmpty() && !TYPES.contains(type)) {
                return Future.succeededFuture(refused(
                        Errors.UNSUPPORTED_VERSION, "There are no quotas for entities of the type " + type + "."));
            }
            if (type.isEmpty() || !types.add(type)) {
                return Future.succeededFuture(refused(
                        Errors.INVALID_REQUEST, "A filter has an empty or repeated entity type: '" + type + "'."));
            }
            if (!isValid(component)) {
                return Future.succeededFuture(refused(
                        Errors.INVALID_REQUEST,
                        "A match of the type " + component.matchType() + " must have "
                                + (component.match() == null ? "a name." : "no name.")));
            }
        }
        return Future.succeededFuture(new DescribeClientQuotasResponseData()
                .setEntries(quotas(metadata.image().access()).stream()
                        .filter(it -> matches(it, request))
                        .sorted(Comparator.comparing(it -> it.entity().toString()))
                        .map(DescribeClientQuotasApi::entry)
                        .toList()));
    }

    /** An exact match must have a name. The other match types must not. */
    private static boolean isValid(ComponentData filter) {
        return switch (filter.matchType()) {
            case DescribeClientQuotasRequest.MATCH_TYPE_EXACT -> filter.match() != null;
            case DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT, DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED ->
                filter.match() == null;
            default -> false;
        };
    }

    private static DescribeClientQuotasResponseData refused(Errors error, @Nullable String message) {
        return new DescribeClientQuotasResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(message == null ? error.message() : message)
                .setEntries(null);
    }

    private static List<Quota> quotas(AccessImage access) {
        List<Quota> quotas = new ArrayList<>();
        access.quotas().forEach((entity, values) -> {
            TreeMap<String, String> names = new TreeMap<>();
            entity.user().ifPresent(name -> names.put(ClientQuotaEntity.USER, name));
            entity.clientId().ifPresent(name -> names.put(ClientQuotaEntity.CLIENT_ID, name));
            if (!names.isEmpty()) {
                quotas.add(new Quota(names, values));
            }
        });
        AddressQuotas.rates(access)
                .forEach((address, rate) -> quotas.add(new Quota(
                        new TreeMap<>(Map.of(ClientQuotaEntity.IP, address)),
                        Map.of(AddressQuotas.CONNECTION_CREATION_RATE, rate))));
        return quotas;
    }

    private static boolean matches(Quota quota, DescribeClientQuotasRequestData request) {
        return request.components().stream().allMatch(it -> matches(quota, it))
                && (!request.strict()
                        || quota.entity().size() == request.components().size());
    }

    private static boolean matches(Quota quota, ComponentData filter) {
        String name = quota.entity().get(filter.entityType());
        return name != null
                && switch (filter.matchType()) {
                    case DescribeClientQuotasRequest.MATCH_TYPE_EXACT -> name.equals(filter.match());
                    case DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT -> name.equals(QuotaEntity.EACH);
                    default -> true;
                };
    }

    private static EntryData entry(Quota quota) {
        return new EntryData()
                .setEntity(quota.entity().entrySet().stream()
                        .map(it -> new EntityData()
                                .setEntityType(it.getKey())
                                .setEntityName(it.getValue().equals(QuotaEntity.EACH) ? null : it.getValue()))
                        .toList())
                .setValues(new TreeMap<>(quota.values())
                        .entrySet().stream()
                                .map(it -> new ValueData().setKey(it.getKey()).setValue(it.getValue()))
                                .toList());
    }
}
