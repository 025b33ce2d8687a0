// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.conventions.Sources.Source;
import io.tailrace.support.Golden;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Each relative link in a Markdown page leads to a file, and its anchor to a heading of that file. */
final class LinksTest {

    /** An inline link or the definition of a reference. The groups are the file and the anchor; either may be empty. */
    private static final Pattern LINK =
            Pattern.compile("(?:]\\(|^\\[[^]]+]: )(?!https?:|mailto:)([^)#\\s]*)#?([^)\\s]*)");

    private static final Pattern HEADING = Pattern.compile("#{1,6} +(.*)");

    @Test
    void linksLeadToFilesAndHeadings() {
        List<Source> pages = Sources.all().stream()
                .filter(source -> source.path().endsWith(".md"))
                .toList();
        assertThat(pages).isNotEmpty();
        assertThat(brokenLinks(pages)).isEmpty();
    }

    @Test
    void reportsMissingFilesAndHeadings() {
        Source readme = new Source("README.md", List.of("# Start", "```sh", "# comment", "[code](ignored.md)", "```"));
        Source manual = new Source(
                "docs/README.md",
                List.of(
                        "# Manual",
                        "[a](../README.md#start) [b](#manual) [c](../LICENSE) [d](https://example.org/#top)",
                        "[e](../README.md#comment) [f](#start) ![g](missing.svg)",
                        "[h]: ../README.md#stop"));
        assertThat(brokenLinks(List.of(readme, manual)))
                .containsExactly(
                        "docs/README.md: ../README.md has no heading #comment",
                        "docs/README.md: this page has no heading #start",
                        "docs/README.md: missing.svg does not exist",
                        "docs/README.md: ../README.md has no heading #stop");
    }

    @Test
    void derivesAnchorsAsGitHubDoes() {
        List<String> headings =
                List.of("# Changes in 0.4.0", "## Kafka's `_schemas`, [re-read](x.md)", "## Limits", "### Limits");
        assertThat(anchors(new Source("page.md", headings)))
                .containsExactlyInAnyOrder("changes-in-040", "kafkas-_schemas-re-read", "limits", "limits-1");
    }

    private static List<String> brokenLinks(List<Source> pages) {
        Map<Path, Set<String>> anchors = new HashMap<>();
        pages.forEach(page -> anchors.put(file(page), anchors(page)));
        List<String> broken = new ArrayList<>();
        for (Source page : pages) {
            List<MatchResult> links = withoutCode(page).stream()
                    .flatMap(line -> LINK.matcher(line).results())
                    .toList();
            for (MatchResult link : links) {
                String name = link.group(1);
                String anchor = link.group(2);
                Path target = name.isEmpty()
                        ? file(page)
                        : file(page).resolveSibling(name).normalize();
                // GitHub shows a folder with its README.
                Set<String> known = anchors.get(Files.isDirectory(target) ? target.resolve("README.md") : target);
                if (!Files.exists(target)) {
                    broken.add("%s: %s does not exist".formatted(page.path(), name));
                } else if (!anchor.isEmpty() && known != null && !known.contains(anchor)) {
                    broken.add("%s: %s has no heading #%s"
                            .formatted(page.path(), name.isEmpty() ? "this page" : name, anchor));
                }
            }
        }
        return broken;
    }

    private static Set<String> anchors(Source page) {
        Set<String> anchors = new HashSet<>();
        for (String line : withoutCode(page)) {
            Matcher heading = HEADING.matcher(line);
            if (heading.matches()) {
                String name = heading.group(1)
                        .strip()
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("]\\([^)]*\\)", "")
                        .replaceAll("[^\\p{L}\\p{N}_ -]", "")
                        .replace(' ', '-');
                String unique = name;
                for (int i = 1; !anchors.add(unique); i++) {
                    unique = name + "-" + i;
                }
            }
        }
        return anchors;
    }

    /** Returns the lines outside fenced blocks, in which a comment of a script would look like a heading. */
    private static List<String> withoutCode(Source page) {
        List<String> lines = new ArrayList<>();
        boolean inCode = false;
        for (String line : page.lines()) {
            if (line.stripLeading().startsWith("```")) {
                inCode = !inCode;
            } else if (!inCode) {
                lines.add(line);
            }
        }
        return lines;
    }

    private static Path file(Source page) {
        return Golden.REPOSITORY.resolve(page.path()).normalize();
    }
}
