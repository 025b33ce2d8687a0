// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Copies the manual, the examples and the configuration files for the archive: {@code java Manual.java REPOSITORY TARGET}.
 * They keep the repository's layout. A link to any other file becomes text that names its path.
 *
 * <p>It runs on Maven's JDK, which may be older than that of the build.
 */
final class Manual {

    private static final Pattern SHIPPED = Pattern.compile("LICENSE|NOTICE|[^/]*\\.md|.*/README\\.md"
            + "|(docs|examples|test-kit/samples|conf/kubernetes/helm)/.*"
            + "|conf/([^/]*\\.(properties|json|yml)|kubernetes/tailrace\\.yaml)");
    private static final Pattern SKIPPED_FOLDER =
            Pattern.compile("data(-\\d)?|(.*/)?(\\.[^/]*|target|build|node_modules|__pycache__)");

    /** Matches code, which stays as it is, or a relative link with its text and its file. */
    private static final Pattern LINK = Pattern.compile("(?s)```.*?```|`[^`\\n]*`|\\[([^\\[\\]]+)]\\(([^):#\\s]+)(#[^)]*)?\\)");

    private Manual() {}

    public static void main(String[] args) throws IOException {
        Path repository = Path.of(args[0]).toRealPath();
        Path target = Files.createDirectories(Path.of(args[1]));
        for (Path stale : shippedFiles(target)) {
            Files.delete(target.resolve(stale));
        }
        List<Path> files = shippedFiles(repository);
        for (Path file : files) {
            Path copy = target.resolve(file);
            Files.createDirectories(copy.getParent());
            Files.copy(repository.resolve(file), copy, StandardCopyOption.COPY_ATTRIBUTES);
            if (file.toString().endsWith(".md")) {
                Files.writeString(copy, withoutDeadLinks(file, Files.readString(copy), files));
            }
        }
    }

    private static String withoutDeadLinks(Path page, String text, List<Path> files) {
        return LINK.matcher(text).replaceAll(link -> {
            Path linked = link.group(2) == null ? page : page.resolveSibling(link.group(2)).normalize();
            return Matcher.quoteReplacement(files.stream().anyMatch(file -> file.startsWith(linked))
                    ? link.group()
                    : link.group(1) + " (`" + name(linked) + "` in the repository)");
        });
    }

    private static List<Path> shippedFiles(Path root) throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes attributes) {
                return SKIPPED_FOLDER.matcher(name(root.relativize(dir))).matches()
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (SHIPPED.matcher(name(root.relativize(file))).matches()) {
                    files.add(root.relativize(file));
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return files;
    }

    private static String name(Path path) {
        return path.toString().replace('\\', '/');
    }
}
