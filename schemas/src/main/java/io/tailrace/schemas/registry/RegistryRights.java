// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

/** What the client of a request may do. Rights on a subject are those on its topic ({@link SubjectName#topicOf}). */
public interface RegistryRights {

    /** Allows everything. It is used for forwarded requests, which the first node has already authorized. */
    RegistryRights ALL = new RegistryRights() {
        @Override
        public boolean sees(String topic) {
            return true;
        }

        @Override
        public boolean may(Operation operation, String topic) {
            return true;
        }

        @Override
        public boolean mayConfigureCluster() {
            return true;
        }
    };

    /** The operations, named as in Kafka's ACLs. */
    enum Operation {
        DESCRIBE,
        WRITE,
        ALTER_CONFIGS,
        DELETE
    }

    /** As {@link #may} for DESCRIBE, to filter a list: a denial is not audited. */
    boolean sees(String topic);

    boolean may(Operation operation, String topic);

    boolean mayConfigureCluster();
}
