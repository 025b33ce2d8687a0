// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import io.tailrace.bench.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * Runs statements in a temporary PostgreSQL with its default settings. The server lives only as long as one script, so
 * that its CPU time counts as the script's. It listens only on a socket in its own folder.
 */
final class Postgres {

    private static final Path DEBIAN_VERSIONS = Path.of("/usr/lib/postgresql");

    private static final String SESSION =
            """
            $AS_OWNER postgres -D $PGHOST/data -h '' -k $PGHOST 2> postgres.log &
            until pg_isready -q; do kill -0 $! || { cat postgres.log >&2; exit 1; }; sleep 0.01; done
            psql -XqAt -v ON_ERROR_STOP=1 -f statements.sql postgres
            status=$?; kill -INT $!; wait; exit $status""";

    /** In statements, {@code ROWS} stands for the table of the input. */
    private static final String LOAD =
            """
            create table ROWS (ref text, id bigint primary key, tenant text, status text, city text, customer text,
              amount bigint, created_at timestamptz, note text);
            create index on ROWS (tenant, created_at);
            \\copy ROWS from 'FILE' csv header
            """;

    static final Job COPY = Job.command("PostgreSQL's COPY, with two indexes", trial -> {
        String session = prepare(trial, LOAD, "copied");
        trial.timed(() -> trial.shell().run(session));
        String check = prepare(trial, "select ref from ROWS; drop table ROWS;", "copied");
        trial.expect(trial.input().checksum(), trial.shell().run(check).checksum());
    });

    private Postgres() {}

    /** Times statements on a table that has the input, and checks the checksum of what they return. */
    static void timed(Trial trial, long expected, String statements) throws Exception {
        String table = "rows_" + trial.input().size();
        trial.site().once(table, () -> {
            trial.shell().run(prepare(trial, LOAD + "vacuum analyze ROWS;", table));
            return table;
        });
        trial.timedScript(expected, prepare(trial, statements, table));
    }

    /** Returns the script that runs the statements. */
    private static String prepare(Trial trial, String statements, String table) throws Exception {
        boolean isRoot = "root".equals(System.getProperty("user.name"));
        // PostgreSQL refuses to run as root, and another user may be unable to reach the bench's folder.
        String prefix = (isRoot ? "AS_OWNER='setpriv --reuid=65534 --regid=65534 --clear-groups'; " : "")
                + "PATH=$PATH:" + programs() + "; ";
        Site site = trial.site();
        String folder = site.once("PostgreSQL", () -> {
            Path own = site.newFolder(Path.of(System.getProperty("java.io.tmpdir")));
            trial.shell()
                    .set("PGHOST", own)
                    .run(prefix + (isRoot ? "chown 65534 $PGHOST && " : "")
                            + "cd $PGHOST && $AS_OWNER initdb -D data -U bench -E UTF8 --no-locale --no-sync");
            return own.toString();
        });
        trial.shell().set("PGHOST", folder).set("PGUSER", "bench");
        Files.writeString(
                site.folder().resolve("statements.sql"),
                statements
                        .replace("ROWS", table)
                        .replace("FILE", trial.input().csv().toString()));
        return prefix + SESSION;
    }

    /** Returns the folder of PostgreSQL's programs, which Debian keeps off the {@code PATH}. */
    private static Path programs() throws IOException, MissingToolException {
        if (Programs.exists("initdb")) {
            return Path.of("/usr/bin");
        }
        try (Stream<Path> versions = Files.isDirectory(DEBIAN_VERSIONS) ? Files.list(DEBIAN_VERSIONS) : Stream.of()) {
            return versions.map(it -> it.resolve("bin"))
                    .filter(it -> Files.isExecutable(it.resolve("initdb")))
                    .max(Comparator.naturalOrder())
                    .orElseThrow(() -> new MissingToolException("PostgreSQL"));
        }
    }
}
