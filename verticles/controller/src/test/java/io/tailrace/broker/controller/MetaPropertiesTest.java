// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetaPropertiesTest {

    @TempDir
    Path root;

    private List<Path> dirs;

    @BeforeEach
    void name() {
        dirs = List.of(root.resolve("a"), root.resolve("b"));
    }

    private List<MetaProperties> claim(int node, Optional<String> cluster) throws IOException {
        return MetaProperties.claim(dirs, node, cluster);
    }

    @Test
    void drawsAClusterIdOnceAndKeepsIt() throws IOException {
        List<MetaProperties> first = claim(1, Optional.empty());
        assertThat(first.get(0).clusterId()).hasSize(22).isEqualTo(first.get(1).clusterId());
        assertThat(claim(1, Optional.empty())).isEqualTo(first);
    }

    @Test
    void readsItsOwnFilesAtTheNextStart() throws IOException {
        List<MetaProperties> first = claim(1, Optional.of("cluster"));
        assertThat(claim(1, Optional.empty())).isEqualTo(first);
        assertThat(first).extracting(MetaProperties::directoryId).doesNotHaveDuplicates();
        assertThat(Files.readString(dirs.get(0).resolve(MetaProperties.FILE)))
                .contains("version=1\n", "cluster.id=cluster\n", "node.id=1\n", "directory.id=");
    }

    @Test
    void refusesTheDataOfAnotherNodeOrCluster() throws IOException {
        claim(1, Optional.of("cluster"));
        assertThatThrownBy(() -> claim(2, Optional.empty()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("belongs to node 1, not to node 2");
        assertThatThrownBy(() -> claim(1, Optional.of("other")))
                .hasMessageContaining("belongs to cluster cluster, not to cluster other");
    }

    @Test
    void writesNothingWhenItRefuses() throws IOException {
        MetaProperties.claim(List.of(dirs.get(0)), 1, Optional.of("cluster"));
        assertThatThrownBy(() -> claim(2, Optional.empty())).isInstanceOf(IOException.class);
        assertThat(dirs.get(1).resolve(MetaProperties.FILE)).doesNotExist();
    }

    @Test
    void takesANewDirectoryIntoItsCluster() throws IOException {
        MetaProperties.claim(List.of(dirs.get(0)), 1, Optional.of("cluster"));
        assertThat(claim(1, Optional.empty()).get(1).clusterId()).isEqualTo("cluster");
    }

    @Test
    void refusesADirectoryThatIsEmptyWhereItHadData() throws IOException {
        List<MetaProperties> first = claim(1, Optional.empty());
        for (int lost = 0; lost < dirs.size(); lost++) {
            Path mount = dirs.get(lost);
            Path away = Files.move(mount, root.resolve("unmounted"));
            Files.createDirectories(mount);
            assertThatThrownBy(() -> claim(1, Optional.empty()))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("no meta.properties in " + mount)
                    .hasMessageContaining("Is its disk mounted?");
            assertThat(mount).isEmptyDirectory();
            Files.delete(mount);
            Files.move(away, mount);
            assertThat(claim(1, Optional.empty())).isEqualTo(first);
        }
    }

    @Test
    void beginsEmptyWhereTheOperatorSaysSo() throws IOException {
        List<MetaProperties> first = claim(1, Optional.empty());
        Files.move(dirs.get(1), root.resolve("broken"));
        Files.createDirectories(dirs.get(1));
        Files.createFile(dirs.get(1).resolve(DirectoryList.BEGIN_EMPTY));
        List<MetaProperties> second = claim(1, Optional.empty());
        assertThat(second.get(0)).isEqualTo(first.get(0));
        assertThat(second.get(1)).isNotEqualTo(first.get(1));
        assertThat(claim(1, Optional.empty())).isEqualTo(second);
    }

    @Test
    void knowsTheDirectoriesOfTheFirstReleaseByItsCleanStop() throws IOException {
        List<MetaProperties> first = claim(1, Optional.empty());
        for (Path dir : dirs) {
            Files.delete(dir.resolve(DirectoryList.FILE));
        }
        CleanShutdown.leave(
                dirs.get(0), 7, first.stream().map(MetaProperties::directoryId).toList());
        assertThat(claim(1, Optional.empty())).isEqualTo(first);
        for (Path dir : dirs) {
            Files.delete(dir.resolve(DirectoryList.FILE));
        }
        Files.move(dirs.get(1), root.resolve("unmounted"));
        assertThatThrownBy(() -> claim(1, Optional.empty())).hasMessageContaining("Is its disk mounted?");
    }

    @Test
    void refusesDataWithoutTheFile() throws IOException {
        Files.createDirectories(dirs.get(1).resolve("topic-0"));
        assertThatThrownBy(() -> claim(1, Optional.empty())).hasMessageContaining("no meta.properties");
    }

    @Test
    void refusesTheDataOfKafka() throws IOException {
        claim(1, Optional.of("cluster"));
        Files.createDirectories(dirs.get(0).resolve("__cluster_metadata-0"));
        assertThatThrownBy(() -> claim(1, Optional.empty())).hasMessageContaining("written by Apache Kafka");
    }

    @Test
    void refusesAFileThatItDoesNotUnderstand() throws IOException {
        Files.createDirectories(dirs.get(0));
        Path file = dirs.get(0).resolve(MetaProperties.FILE);
        for (String text : List.of(
                "version=2\ncluster.id=c\nnode.id=1\ndirectory.id=d\n",
                "version=1\nnode.id=1\ndirectory.id=d\n",
                "version=1\ncluster.id=c\nnode.id=x\ndirectory.id=d\n")) {
            Files.writeString(file, text);
            assertThatThrownBy(() -> claim(1, Optional.empty()))
                    .as(text)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(file.toString());
        }
    }
}
