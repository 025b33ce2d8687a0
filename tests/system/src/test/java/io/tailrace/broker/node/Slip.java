// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.Broker;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.node.NodeSetup.Layout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * One row of the table of an operator's mistakes.
 *
 * @param refusal a pattern in the message with which the node refuses to start; empty if it starts
 */
record Slip(String name, String refusal, Mistake mistake) {

    interface Mistake {
        void make(NodeSetup site, Copies copies) throws IOException;
    }

    /** Directories that can end up in the place of a node's own. */
    record Copies(Path lastWeek, Path otherNode, Path otherCluster) {}

    /** Returns the mistakes with the storage and identity of any node. */
    static List<Slip> ofStorage(Layout layout) {
        List<Slip> slips = new ArrayList<>();
        slips.add(new Slip("node.id changed", "belongs to node", (site, copies) -> site.set("node.id", "9")));
        slips.add(new Slip("cluster.id changed", "", (site, copies) -> site.set("cluster.id", "another")));
        slips.add(directories("metadata.log.dir", "elsewhere", ""));
        slips.add(directories("log.dirs", "added," + layout.logDirs(), ""));
        if (!layout.metadataDir().isEmpty()) {
            slips.add(new Slip("metadata.log.dir removed", "", (site, copies) -> site.set("metadata.log.dir", "")));
            slips.add(directories("log.dirs", "unused", "has a metadata log in"));
        }
        if (layout.all().size() > 1) {
            slips.add(directories("log.dirs", "b,a", ""));
            slips.add(directories("metadata.log.dir", "b", ""));
            slips.add(directories("log.dirs", "a", "had data in .*b, which is not among"));
            slips.add(directories("log.dirs", "b", "had data in .*a, which is not among"));
            slips.add(directories("log.dirs", "a,unused", "no meta.properties in .*unused"));
            layout.all().forEach(dir -> slips.addAll(ofDirectory(dir)));
        }
        slips.add(new Slip(
                "all from another node", "belongs to node", (site, copies) -> replaceAll(site, copies.otherNode())));
        return slips;
    }

    private static List<Slip> ofDirectory(String dir) {
        return List.of(
                new Slip(dir + " not mounted", "begin-empty", (site, copies) -> site.unmount(dir)),
                new Slip(
                        dir + " from last week",
                        "is older than",
                        (site, copies) -> site.replace(dir, copies.lastWeek())),
                new Slip(
                        dir + " from another node",
                        "belongs to node",
                        (site, copies) -> site.replace(dir, copies.otherNode())),
                new Slip(
                        dir + " from another cluster",
                        "belongs to",
                        (site, copies) -> site.replace(dir, copies.otherCluster())));
    }

    private static Slip directories(String key, String names, String refusal) {
        return new Slip(key + "=" + names, refusal, (site, copies) -> site.set(key, site.paths(names)));
    }

    static void replaceAll(NodeSetup site, Path source) throws IOException {
        for (String dir : site.layout.all()) {
            site.replace(dir, source);
        }
    }

    static void unmountAll(NodeSetup site) throws IOException {
        for (String dir : site.layout.all()) {
            site.unmount(dir);
        }
    }

    boolean isRefused() {
        return !refusal.isEmpty();
    }

    /** Makes the mistake, asserts that the node names it and changes no file, and undoes it. */
    void assertRefused(NodeSetup site, Copies copies) throws IOException {
        mistake.make(site, copies);
        Map<Path, Integer> before = site.contents();
        assertThat(Broker.start(BrokerConfig.of(site.config())).cause())
                .as(name)
                .isNotNull()
                .hasMessageFindingMatch(refusal);
        assertThat(site.contents()).as(name).isEqualTo(before);
        site.undo();
    }
}
