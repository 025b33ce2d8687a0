// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import java.io.IOException;
import java.net.URI;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Joins a script of the browser client with the modules that it imports from folders. A page then loads the client in
 * one request, never mixes the modules of two releases, and works behind proxies that pass on only the scripts' names.
 *
 * <p>The modules share one scope afterwards. So their top-level names must differ, each import must be one line without
 * {@code as}, and each export must be a declaration. The linker rejects anything else.
 */
final class ModuleLinker {

    private static final Pattern IMPORT = Pattern.compile("import \\{ \\w+(?:, \\w+)* } from '([^']+)';");

    private static final Pattern DECLARATION =
            Pattern.compile("(?:export )?((?:async )?(?:function\\*?|class|const|let) (\\w+).*)");

    /** Reads a file by its path below the client's folder. */
    interface Loader {
        String read(String path) throws IOException;
    }

    private final Loader loader;
    private final Set<String> included = new HashSet<>();
    private final Map<String, String> pathByName = new HashMap<>();
    private final StringBuilder linked = new StringBuilder();

    private ModuleLinker(Loader loader) {
        this.loader = loader;
    }

    static String link(String script, Loader loader) throws IOException {
        ModuleLinker linker = new ModuleLinker(loader);
        linker.include(script);
        return linker.linked.toString();
    }

    private void include(String path) throws IOException {
        if (!included.add(path)) {
            return;
        }
        for (String line : loader.read(path).lines().toList()) {
            Matcher imported = IMPORT.matcher(line);
            Matcher declared = DECLARATION.matcher(line);
            String target = imported.matches()
                    ? URI.create(path).resolve(imported.group(1)).getPath()
                    : "";
            if (isModule(target)) {
                include(target);
            } else if (declared.matches()) {
                declare(declared.group(2), path);
                linked.append(isModule(path) ? declared.group(1) : line).append('\n');
            } else if (line.startsWith("import ") && (target.isEmpty() || isModule(path))
                    || line.startsWith("export ") && isModule(path)) {
                throw new IOException(path + " has a line that cannot be linked: " + line);
            } else {
                linked.append(line).append('\n');
            }
        }
    }

    private void declare(String name, String path) throws IOException {
        String other = pathByName.put(name, path);
        if (other != null) {
            throw new IOException(other + " and " + path + " both declare " + name + "; rename one");
        }
    }

    private static boolean isModule(String path) {
        return path.contains("/");
    }
}
