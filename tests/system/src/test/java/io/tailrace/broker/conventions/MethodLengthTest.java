// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.LineMap;
import com.sun.source.tree.MethodTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import io.tailrace.broker.conventions.Sources.Source;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Limits the length of methods. Files have no limit, so that one state machine can stay in one file. */
@Tag("slow")
final class MethodLengthTest {

    private static final int MAX_MAIN_LINES = 80;

    /** A test tells one story from its set-up to its last assertion. */
    private static final int MAX_TEST_LINES = 100;

    /** The methods that are older than the limit, with their lengths. They must not grow. */
    private static final Map<String, Integer> EXEMPT =
            Map.of("JsonTranslator.keyword", 85, "MetadataRecordCodec.writeBody", 103);

    @Test
    void mainMethodsAreShort() throws IOException {
        assertThat(methodsLongerThan(MAX_MAIN_LINES, true)).isEmpty();
    }

    @Test
    void testMethodsAreShort() throws IOException {
        assertThat(methodsLongerThan(MAX_TEST_LINES, false)).isEmpty();
    }

    private static Map<String, Integer> methodsLongerThan(int max, boolean main) throws IOException {
        List<Path> files = Sources.all().stream()
                .filter(Source::isJava)
                .filter(source -> source.isMain() == main && source.lines().size() > max)
                .map(source -> Golden.REPOSITORY.resolve(source.path()))
                .toList();
        Map<String, Integer> lengths = methodLengths(files);
        assertThat(lengths).isNotEmpty();
        lengths.entrySet().removeIf(method -> method.getValue() <= EXEMPT.getOrDefault(method.getKey(), max));
        return lengths;
    }

    /** Returns the lines of each method by {@code File.method}. Of overloaded methods, the longest counts. */
    private static Map<String, Integer> methodLengths(List<Path> files) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        Map<String, Integer> lengths = new HashMap<>();
        try (StandardJavaFileManager manager = compiler.getStandardFileManager(null, null, UTF_8)) {
            JavacTask task = (JavacTask)
                    compiler.getTask(null, manager, null, null, null, manager.getJavaFileObjectsFromPaths(files));
            SourcePositions positions = Trees.instance(task).getSourcePositions();
            for (CompilationUnitTree unit : task.parse()) {
                String file =
                        Path.of(unit.getSourceFile().toUri()).getFileName().toString();
                LineMap lines = unit.getLineMap();
                unit.accept(
                        new TreeScanner<Void, Void>() {
                            @Override
                            public Void visitMethod(MethodTree method, Void unused) {
                                if (method.getBody() != null) {
                                    long first =
                                            lines.getLineNumber(positions.getStartPosition(unit, method.getBody()));
                                    long last = lines.getLineNumber(positions.getEndPosition(unit, method.getBody()));
                                    String name = file.replace(".java", "." + method.getName());
                                    lengths.merge(name, (int) (last - first + 1), Math::max);
                                }
                                return null;
                            }
                        },
                        null);
            }
        }
        return lengths;
    }
}
