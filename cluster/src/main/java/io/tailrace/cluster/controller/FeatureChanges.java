// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.controller.ControllerConfig.FeatureLevels;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.FeatureOutcome;
import io.tailrace.cluster.metadata.ControllerReply.FeaturesUpdated;
import io.tailrace.cluster.metadata.ControllerRequest.Downgrade;
import io.tailrace.cluster.metadata.ControllerRequest.FeatureUpdate;
import io.tailrace.cluster.metadata.ControllerRequest.UpdateFeatures;
import io.tailrace.cluster.metadata.MetadataRecord.FeatureChanged;
import io.tailrace.cluster.metadata.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.protocol.Errors;

/**
 * Decides UpdateFeatures: all levels change, or none (KIP-584, KIP-1022).
 *
 * <p>A level is raised only if every node supports it. When a node of an earlier release joins or returns, the levels
 * are lowered to those that it supports, because clients may read the levels from any node and then use the feature
 * everywhere.
 */
final class FeatureChanges {

    /** The levels that every release has, so that no node needs to report them. */
    private static final Map<String, Short> BASELINE_LEVELS =
            Map.of("metadata.version", (short) 30, "group.version", (short) 1);

    private final int nodeId;
    private final Map<String, FeatureLevels> supported;

    /**
     * The feature levels that each node reported last. A new controller learns them from heartbeats, and those of a
     * node that is down from {@link StoredFeatures}.
     */
    private final Map<Integer, Map<String, Short>> known = new HashMap<>();

    FeatureChanges(ControllerConfig config) {
        nodeId = config.nodeId();
        supported = config.features();
    }

    /** Called when this node becomes the controller. */
    void begin() {
        known.clear();
    }

    /**
     * Records the highest levels that a node supports, and lowers the cluster's levels if needed.
     */
    void heard(int node, Map<String, Short> highest, Draft draft) {
        StoredFeatures.store(node, highest, draft);
        Map<String, Short> now = highest.isEmpty() ? BASELINE_LEVELS : highest;
        if (node == nodeId || now.equals(known.put(node, now))) {
            return;
        }
        List<FeatureChanged> lower = new ArrayList<>();
        new TreeMap<>(draft.image().features()).forEach((feature, level) -> {
            short maxLevel = now.getOrDefault(feature, (short) 0);
            if (supported.containsKey(feature) && maxLevel < level) {
                lower.add(new FeatureChanged(feature, maxLevel));
            }
        });
        if (!lower.isEmpty()) {
            draft.emit(lower);
        }
    }

    /** Returns the feature records of a new cluster. */
    List<FeatureChanged> initial() {
        List<FeatureChanged> records = new ArrayList<>();
        new TreeMap<>(supported).forEach((feature, levels) -> {
            if (levels.initial() > 0) {
                records.add(new FeatureChanged(feature, levels.initial()));
            }
        });
        return records;
    }

    ControllerReply decide(UpdateFeatures request, Draft draft) {
        List<FeatureOutcome> outcomes = new ArrayList<>();
        List<FeatureChanged> changes = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        Outcome overall = Outcome.ok();
        for (FeatureUpdate update : request.updates()) {
            short now = draft.image().featureLevel(update.feature());
            Outcome outcome = seen.add(update.feature())
                    ? check(update, now, draft.image())
                    : Outcome.refused(Errors.INVALID_REQUEST, "Feature " + update.feature() + " is named twice.");
            outcomes.add(new FeatureOutcome(update.feature(), outcome));
            if (!outcome.isOk()) {
                overall = overall.isOk() ? outcome : overall;
            } else if (update.level() != now) {
                changes.add(new FeatureChanged(update.feature(), update.level()));
            }
        }
        return new FeaturesUpdated(overall.isOk() ? draft.emit(changes) : overall, outcomes);
    }

    private Outcome check(FeatureUpdate update, short now, ClusterImage image) {
        FeatureLevels levels = supported.get(update.feature());
        if (levels == null) {
            return invalid("This cluster does not know the feature " + update.feature() + ".");
        }
        boolean inRange = update.level() >= levels.lowest() && update.level() <= levels.highest();
        if (!inRange && update.level() != 0) {
            return invalid("Feature " + update.feature() + " can be at " + levels.lowest() + " to " + levels.highest()
                    + ", not at " + update.level() + ".");
        }
        if (update.level() == 0 && levels.lowest() > 0) {
            return invalid("Feature " + update.feature() + " cannot be switched off.");
        }
        if (update.level() < now && update.downgrade() == Downgrade.NOT_ALLOWED) {
            return invalid("Feature " + update.feature() + " is at " + now + "; to lower it to " + update.level()
                    + " takes a request that allows downgrades.");
        }
        return update.level() > now ? checkNodes(update, image) : Outcome.ok();
    }

    /** Refuses a node that reports the features of a release before {@value ReleaseLevel#OLDEST_PEER}. */
    Outcome checkRelease(int node, Map<String, Short> highest) {
        return supported.containsKey(ReleaseLevel.FEATURE)
                        && ReleaseLevel.isTooOld(highest.getOrDefault(ReleaseLevel.FEATURE, (short) 0))
                ? Outcome.refused(Errors.UNSUPPORTED_VERSION, ReleaseLevel.refusal(node))
                : Outcome.ok();
    }

    /** Checks that every node supports level 1 of a feature. */
    Outcome checkNodes(String feature, ClusterImage image) {
        return checkNodes(new FeatureUpdate(feature, (short) 1, Downgrade.NOT_ALLOWED), image);
    }

    Outcome checkNodes(FeatureUpdate update, ClusterImage image) {
        if (update.level() <= BASELINE_LEVELS.getOrDefault(update.feature(), (short) 0)) {
            return Outcome.ok();
        }
        for (int node : new TreeSet<>(image.brokers().keySet())) {
            Map<String, Short> levels = known.containsKey(node)
                    ? known.get(node)
                    : StoredFeatures.of(node, image).orElse(null);
            if (node == nodeId) {
                continue;
            }
            if (levels == null) {
                return invalid("Node " + node + " has not reported whether it supports level " + update.level() + " of "
                        + update.feature() + ". Start it, or take it out of the cluster.");
            }
            if (levels.getOrDefault(update.feature(), (short) 0) < update.level()) {
                return invalid("Node " + node + " does not know level " + update.level() + " of " + update.feature()
                        + ". Upgrade it first.");
            }
        }
        return Outcome.ok();
    }

    private static Outcome invalid(String message) {
        return Outcome.refused(Errors.INVALID_UPDATE_VERSION, message);
    }
}
