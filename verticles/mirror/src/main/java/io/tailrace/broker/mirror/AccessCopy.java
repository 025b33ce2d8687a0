// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.jspecify.annotations.Nullable;

/**
 * Copies ACLs and quotas from the source cluster. Users cannot be copied, because no request returns a password, so it
 * lists the missing ones.
 *
 * <p>An ACL or quota that the source removes is removed here too, if this node has seen it at the source. Those that
 * exist only here are kept, and reported to the operator.
 */
final class AccessCopy {
    /** @param entity the entity's name for each entity type, such as user; an empty value selects the default entity */
    private record Quota(Map<String, Optional<String>> entity, String key) {
        String owner() {
            return entity.entrySet().stream()
                    .map(it -> it.getKey() + "=" + it.getValue().orElse("<default>"))
                    .collect(Collectors.joining(" "));
        }
    }

    private final SourceCluster source;
    private final OwnCluster own;
    private Set<AclBinding> rulesBefore = Set.of();
    private Set<Quota> quotasBefore = Set.of();

    AccessCopy(SourceCluster source, OwnCluster own) {
        this.source = source;
        this.own = own;
    }

    /**
     * Copies ACLs and quotas unless {@code --skip} names them, and compares the users. The future never fails; failures
     * are added to {@code notes}.
     */
    Future<?> run(MirrorNotes notes) {
        Future<?> skipped = Future.succeededFuture();
        return Future.all(
                source.settings().copies("rules")
                        ? notes.orProblem("Rules are not copied (--skip rules leaves them out)", copyRules(notes))
                        : skipped,
                source.settings().copies("quotas")
                        ? notes.orProblem("Quotas are not copied (--skip quotas leaves them out)", copyQuotas(notes))
                        : skipped,
                notes.orNote("Users cannot be compared", compareUsers(notes)));
    }

    private Future<?> copyRules(MirrorNotes notes) {
        return rules(source)
                .compose(theirs -> theirs.isEmpty()
                        ? Future.succeededFuture()
                        : rules(own).compose(ours -> {
                            if (ours.isEmpty()) {
                                throw new MirrorException(
                                        "the source has an authorizer, and this cluster has no authorizer.class.name");
                            }
                            return copyRules(theirs.get(), ours.get(), notes);
                        }));
    }

    private Future<Void> copyRules(Set<AclBinding> theirs, Set<AclBinding> ours, MirrorNotes notes) {
        ours.stream()
                .filter(it -> !theirs.contains(it) && !rulesBefore.contains(it))
                .forEach(it -> notes.add(
                        "This cluster has rules that the source does not have, for",
                        it.entry().principal()));
        List<AclBinding> added =
                theirs.stream().filter(it -> !ours.contains(it)).toList();
        List<AclBinding> removed = ours.stream()
                .filter(it -> rulesBefore.contains(it) && !theirs.contains(it))
                .toList();
        return MirrorSteps.each(added, rule -> own.<CreateAclsResponseData>askAny(
                                new CreateAclsRequestData().setCreations(List.of(CreateAclsRequest.aclCreation(rule))),
                                3)
                        .onSuccess(response -> response.results().stream()
                                .filter(it -> it.errorCode() != 0)
                                .forEach(it -> notes.addProblem(
                                        "Rules are not copied (" + it.errorMessage() + "), for",
                                        rule.entry().principal()))))
                .compose(created -> MirrorSteps.each(removed, rule -> own.<DeleteAclsResponseData>askAny(
                                new DeleteAclsRequestData()
                                        .setFilters(List.of(DeleteAclsRequest.deleteAclsFilter(rule.toFilter()))),
                                3)
                        .map(response -> {
                            response.filterResults()
                                    .forEach(it ->
                                            MirrorException.check("DeleteAcls", it.errorCode(), it.errorMessage()));
                            return response;
                        })))
                .onSuccess(deleted -> rulesBefore = theirs)
                .mapEmpty();
    }

    /** Returns the ACLs of a cluster, or empty if it has no authorizer. */
    private static Future<Optional<Set<AclBinding>>> rules(MirrorSide side) {
        DescribeAclsRequestData all =
                new DescribeAclsRequest.Builder(AclBindingFilter.ANY).build().data();
        return side.<DescribeAclsResponseData>askAny(all, 3).map(response -> {
            if (response.errorCode() == Errors.SECURITY_DISABLED.code()) {
                return Optional.empty();
            }
            MirrorException.check("DescribeAcls", response.errorCode(), null);
            return Optional.of(Set.copyOf(DescribeAclsResponse.aclBindings(response.resources())));
        });
    }

    private Future<?> copyQuotas(MirrorNotes notes) {
        return quotas(source).compose(theirs -> quotas(own).compose(ours -> {
            ours.keySet().stream()
                    .filter(it -> !theirs.containsKey(it) && !quotasBefore.contains(it))
                    .forEach(it -> notes.add("This cluster has quotas that the source does not have, for", it.owner()));
            List<Quota> changed = Stream.concat(theirs.keySet().stream(), quotasBefore.stream())
                    .distinct()
                    .filter(it -> !Objects.equals(theirs.get(it), ours.get(it)))
                    .toList();
            return MirrorSteps.each(changed, quota -> setQuota(quota, theirs.get(quota), notes))
                    .onSuccess(done -> quotasBefore = theirs.keySet());
        }));
    }

    private Future<AlterClientQuotasResponseData> setQuota(Quota quota, @Nullable Double value, MirrorNotes notes) {
        EntryData entry = new EntryData()
                .setOps(List.of(new OpData()
                        .setKey(quota.key())
                        .setRemove(value == null)
                        .setValue(value == null ? 0 : value)));
        quota.entity().forEach((type, name) -> entry.entity()
                .add(new EntityData().setEntityType(type).setEntityName(name.orElse(null))));
        return own.<AlterClientQuotasResponseData>askAny(
                        new AlterClientQuotasRequestData().setEntries(List.of(entry)), 1)
                .onSuccess(response -> response.entries().stream()
                        .filter(it -> it.errorCode() != 0)
                        .forEach(it ->
                                notes.addProblem("Quotas are not copied (" + it.errorMessage() + ")", quota.key())));
    }

    private static Future<Map<Quota, Double>> quotas(MirrorSide side) {
        return side.<DescribeClientQuotasResponseData>askAny(new DescribeClientQuotasRequestData(), 1)
                .map(response -> {
                    MirrorException.check("DescribeClientQuotas", response.errorCode(), null);
                    Map<Quota, Double> quotas = new HashMap<>();
                    for (DescribeClientQuotasResponseData.EntryData entry : response.entries()) {
                        Map<String, Optional<String>> entity = new TreeMap<>();
                        entry.entity().forEach(it -> entity.put(it.entityType(), Optional.ofNullable(it.entityName())));
                        entry.values().forEach(it -> quotas.put(new Quota(entity, it.key()), it.value()));
                    }
                    return quotas;
                });
    }

    private Future<?> compareUsers(MirrorNotes notes) {
        return source.<DescribeUserScramCredentialsResponseData>askAny(
                        new DescribeUserScramCredentialsRequestData().setUsers(null), 0)
                .map(response -> {
                    MirrorException.check("DescribeUserScramCredentials", response.errorCode(), null);
                    response.results().stream()
                            .filter(it -> it.errorCode() == 0
                                    && !own.image().access().credentials().containsKey(it.user()))
                            .forEach(it -> notes.add(
                                    "The source reveals no passwords; create these users with tailrace users",
                                    it.user()));
                    return response;
                });
    }
}
