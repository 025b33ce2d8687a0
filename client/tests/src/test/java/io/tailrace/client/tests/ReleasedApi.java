// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import javassist.ClassMap;
import javassist.bytecode.AccessFlag;
import javassist.bytecode.ClassFile;
import javassist.bytecode.MethodInfo;

/**
 * The public classes of the last release's libraries, without their code. The repository has them as a jar, so that the checks need no tag,
 * history or download. After a release, run {@link #main} to replace the jar.
 */
final class ReleasedApi {

    static final Path JAR = Path.of("src/test/resources/released-api.jar");

    /** The libraries' packages. Of the module for schemas, only the types that the client's signatures name are API. */
    private static final String API =
            "io/tailrace/((client(/reactor|/messaging|/spring)?|schemas/client|testing(/spring)?)/[^/]+"
                    + "|schemas/(ParsedSchema|SchemaType|SchemaReference|InvalidDataException))\\.class";

    /** Undoes the relocation in the released client jar, because the build compares classes before it relocates them. */
    private static final ClassMap ORIGINAL_NAMES = new ClassMap() {
        @Override
        public String get(Object name) {
            String original = name.toString()
                    .replace("io/tailrace/client/kafka/", "org/apache/kafka/common/")
                    .replace("io/tailrace/client/protocol/", "io/tailrace/protocol/");
            return original.equals(name) ? null : original;
        }
    };

    private ReleasedApi() {}

    /** @param libraries the jars or class folders of a release; run it in the folder of this module */
    public static void main(String[] libraries) throws IOException {
        write(Stream.of(libraries).map(Path::of).toList(), JAR);
    }

    static void write(List<Path> libraries, Path jar) throws IOException {
        Map<String, ClassFile> classes = new TreeMap<>();
        for (Path library : libraries) {
            if (Files.isDirectory(library)) {
                read(library, classes);
            } else {
                try (FileSystem zip = FileSystems.newFileSystem(library)) {
                    read(zip.getPath("/"), classes);
                }
            }
        }
        Set<String> superclasses = new HashSet<>();
        classes.values().stream().filter(ReleasedApi::isPublic).forEach(type -> superclasses.add(type.getSuperclass()));
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
            for (ClassFile type : classes.values()) {
                String outermost = type.getName().replaceFirst("\\$.*", "");
                if (isPublic(type) && isPublic(classes.get(outermost)) || superclasses.contains(type.getName())) {
                    JarEntry entry = new JarEntry(type.getName().replace('.', '/') + ".class");
                    entry.setTime(0);
                    out.putNextEntry(entry);
                    withoutCode(type).write(new DataOutputStream(out));
                }
            }
        }
    }

    private static void read(Path root, Map<String, ClassFile> classes) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(each ->
                            root.relativize(each).toString().replace('\\', '/').matches(API))
                    .toList()) {
                try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(file)))) {
                    ClassFile type = new ClassFile(in);
                    type.renameClass(ORIGINAL_NAMES);
                    classes.put(type.getName(), type);
                }
            }
        }
    }

    private static boolean isPublic(ClassFile type) {
        return AccessFlag.isPublic(type.getAccessFlags());
    }

    private static ClassFile withoutCode(ClassFile type) {
        int visible = AccessFlag.PUBLIC | AccessFlag.PROTECTED;
        type.getFields().removeIf(field -> (field.getAccessFlags() & visible) == 0);
        type.getMethods().removeIf(method -> (method.getAccessFlags() & visible) == 0);
        type.getMethods().forEach(MethodInfo::removeCodeAttribute);
        type.removeAttribute("BootstrapMethods");
        return type;
    }
}
