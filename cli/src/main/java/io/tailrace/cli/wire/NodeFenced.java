// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import java.util.Map;

/** Thrown when a node does not respond, and the cluster has fenced it. It may or may not have carried out the request. */
final class NodeFenced extends RuntimeException {

    private final transient Map<Integer, Address> listed;

    NodeFenced(Address silent, Map<Integer, Address> listed) {
        super(silent + " does not respond, and the cluster does not list it", null, false, false);
        this.listed = listed;
    }

    /** Returns the nodes that the cluster still lists, by id. */
    Map<Integer, Address> listed() {
        return listed;
    }
}
