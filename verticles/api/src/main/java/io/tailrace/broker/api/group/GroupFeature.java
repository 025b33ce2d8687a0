// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.cluster.metadata.MetadataView;

/** The kinds of groups that operators switch on and off, by features of the cluster. At level 0, their requests get UNSUPPORTED_VERSION. */
public enum GroupFeature {
    CONSUMER("group.version"),
    STREAMS("streams.version"),
    SHARE("share.version");

    private final String feature;

    GroupFeature(String feature) {
        this.feature = feature;
    }

    public boolean isOff(MetadataView metadata) {
        return metadata.image().featureLevel(feature) == 0;
    }

    /** Returns the error message for a request to a disabled protocol. */
    public String message() {
        return "Groups of this kind are switched off: the feature " + feature + " is 0.";
    }
}
