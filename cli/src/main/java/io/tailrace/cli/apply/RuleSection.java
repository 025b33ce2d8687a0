// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.apply;

import io.tailrace.cli.plan.AccessRule;
import io.tailrace.cli.plan.Change;
import io.tailrace.cli.plan.Existing;
import io.tailrace.cli.wire.Cluster;
import io.tailrace.cli.wire.CommandException;
import io.tailrace.protocol.owner.ObjectName;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/** Access rules. */
record RuleSection(Cluster cluster) implements Section {

    @Override
    public Collection<String> names() {
        return read(List.of()).keySet();
    }

    @Override
    public Map<String, Existing> read(Collection<String> names) {
        DescribeAclsResponseData response = cluster.any(
                new DescribeAclsRequestData()
                        .setResourceTypeFilter(ResourceType.ANY.code())
                        .setResourceNameFilter(null)
                        .setPatternTypeFilter(PatternType.ANY.code())
                        .setPrincipalFilter(null)
                        .setHostFilter(null)
                        .setOperation(AclOperation.ANY.code())
                        .setPermissionType(AclPermissionType.ANY.code()),
                new DescribeAclsResponseData());
        if (response.errorCode() == Errors.SECURITY_DISABLED.code() && names.isEmpty()) {
            return Map.of();
        }
        CommandException.check("rules", response.errorCode(), response.errorMessage());
        Map<String, Existing> found = new HashMap<>();
        for (var resource : response.resources()) {
            for (var acl : resource.acls()) {
                AccessRule rule = new AccessRule(
                        acl.principal(),
                        AclPermissionType.fromCode(acl.permissionType()),
                        ResourceType.fromCode(resource.resourceType()),
                        PatternType.fromCode(resource.patternType()),
                        resource.resourceName(),
                        acl.host(),
                        AclOperation.fromCode(acl.operation()));
                found.put(rule.name(), new Existing(Map.of()));
            }
        }
        return found;
    }

    @Override
    public void check(List<Change> changes, Results results) {
        // ACL requests have no validate-only mode. RuleSyntax has checked the rules, and the node checks the user's
        // permission when it validates their ownerships.
    }

    @Override
    public void apply(List<Change> changes, Results results) {
        Stream<AccessRule> rules = changes.stream().map(change -> AccessRule.parse(change.name()));
        Iterator<Change> answered = changes.iterator();
        if (changes.getFirst().action() == Change.Action.DELETE) {
            cluster.any(
                            new DeleteAclsRequestData()
                                    .setFilters(rules.map(RuleSection::filter).toList()),
                            new DeleteAclsResponseData())
                    .filterResults()
                    .forEach(result -> {
                        ObjectName rule = answered.next().object();
                        results.add(rule, result.errorCode(), result.errorMessage());
                        result.matchingAcls().forEach(it -> results.add(rule, it.errorCode(), it.errorMessage()));
                    });
        } else {
            cluster.any(
                            new CreateAclsRequestData()
                                    .setCreations(
                                            rules.map(RuleSection::creation).toList()),
                            new CreateAclsResponseData())
                    .results()
                    .forEach(it -> results.add(answered.next().object(), it.errorCode(), it.errorMessage()));
        }
    }

    private static AclCreation creation(AccessRule rule) {
        return new AclCreation()
                .setResourceType(rule.type().code())
                .setResourceName(rule.resource())
                .setResourcePatternType(rule.pattern().code())
                .setPrincipal(rule.principal())
                .setHost(rule.host())
                .setOperation(rule.operation().code())
                .setPermissionType(rule.permission().code());
    }

    private static DeleteAclsFilter filter(AccessRule rule) {
        return new DeleteAclsFilter()
                .setResourceTypeFilter(rule.type().code())
                .setResourceNameFilter(rule.resource())
                .setPatternTypeFilter(rule.pattern().code())
                .setPrincipalFilter(rule.principal())
                .setHostFilter(rule.host())
                .setOperation(rule.operation().code())
                .setPermissionType(rule.permission().code());
    }
}
