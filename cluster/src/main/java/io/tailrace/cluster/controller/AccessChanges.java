// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.access.Acl;
import io.tailrace.cluster.access.AclFilter;
import io.tailrace.cluster.metadata.ControllerReply.AclsDeleted;
import io.tailrace.cluster.metadata.ControllerReply.CredentialsAltered;
import io.tailrace.cluster.metadata.ControllerReply.Done;
import io.tailrace.cluster.metadata.ControllerRequest.AlterCredentials;
import io.tailrace.cluster.metadata.ControllerRequest.AlterQuotas;
import io.tailrace.cluster.metadata.ControllerRequest.CreateAcls;
import io.tailrace.cluster.metadata.ControllerRequest.CredentialChange;
import io.tailrace.cluster.metadata.ControllerRequest.DeleteAcls;
import io.tailrace.cluster.metadata.MetadataRecord.AclCreated;
import io.tailrace.cluster.metadata.MetadataRecord.AclDeleted;
import io.tailrace.cluster.metadata.MetadataRecord.CredentialChanged;
import io.tailrace.cluster.metadata.MetadataRecord.QuotaChanged;
import io.tailrace.cluster.metadata.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/** Decides changes of access rules and credentials. The handlers have validated their content. */
final class AccessChanges {

    private AccessChanges() {}

    static Done create(CreateAcls request, Draft draft) {
        Set<Acl> known = draft.image().access().acls();
        return new Done(draft.emit(request.acls().stream()
                .distinct()
                .filter(acl -> !known.contains(acl))
                .map(AclCreated::new)
                .toList()));
    }

    /** Deletes the rules that match the filters. A rule that two filters match is listed in the results of both. */
    static AclsDeleted delete(DeleteAcls request, Draft draft) {
        List<Acl> known =
                draft.image().access().acls().stream().sorted(Acl.ORDER).toList();
        List<List<Acl>> deleted = new ArrayList<>();
        for (AclFilter filter : request.filters()) {
            deleted.add(known.stream().filter(filter::matches).toList());
        }
        Outcome outcome = draft.emit(deleted.stream()
                .flatMap(List::stream)
                .distinct()
                .map(AclDeleted::new)
                .toList());
        return new AclsDeleted(outcome, deleted);
    }

    static CredentialsAltered alter(AlterCredentials request, Draft draft) {
        List<Outcome> outcomes = new ArrayList<>();
        for (CredentialChange change : request.changes()) {
            boolean known = draft.image()
                    .access()
                    .credentials()
                    .getOrDefault(change.user(), Map.of())
                    .containsKey(change.mechanism());
            outcomes.add(
                    known || change.credential().isPresent()
                            ? draft.emit(new CredentialChanged(change.user(), change.mechanism(), change.credential()))
                            : Outcome.refused(
                                    Errors.RESOURCE_NOT_FOUND,
                                    "The user has no credential of " + change.mechanism() + "."));
        }
        return new CredentialsAltered(outcomes);
    }

    static Done alter(AlterQuotas request, Draft draft) {
        return new Done(draft.emit(request.changes().stream()
                .map(it -> new QuotaChanged(it.entity(), it.key(), it.value()))
                .toList()));
    }
}
