// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import java.nio.file.Path;
import java.util.Map;

/** The jobs of the commands that write and read records, and of the programs that they are compared with. */
final class CommandJobs {

    static final String KCAT_PRODUCE = "kcat -P -b $TAILRACE_SERVER -t $TOPIC -K '\\t'";

    /** With its default queue, kcat would pause for a second whenever that is full. An empty fetch would wait for half a second. */
    static final String KCAT_CONSUME = "kcat -C -q -b $TAILRACE_SERVER -t $TOPIC -c $ROWS"
            + " -X queued.min.messages=10000000 -X queued.max.messages.kbytes=1000000 -X fetch.wait.max.ms=10";

    private static final String CSV_TO_JSON =
            """
            python3 -c 'import csv, json, sys
            for row in csv.DictReader(sys.stdin): sys.stdout.write(row["id"] + "\\t" + json.dumps(row) + "\\n")' < $FILE""";

    private static final String KEYS_OF_JSON =
            """
            python3 -c 'import json, sys
            for line in sys.stdin: sys.stdout.write(str(json.loads(line)["id"]) + "\\t" + line)' < $FILE""";

    private interface Format {
        Path of(Input input) throws Exception;
    }

    static final Job PRODUCE = write("tailrace produce", Input::keyed, "tailrace produce $TOPIC $FILE -K '\\t'");
    static final Job KCAT_P = write("kcat", Input::keyed, KCAT_PRODUCE + " < $FILE");

    static final Job IMPORT_CSV = write("an import", Input::csv, "tailrace produce $TOPIC $FILE --key-column id");
    static final Job PYTHON_CSV =
            write("Python's csv and json, piped to kcat", Input::csv, CSV_TO_JSON + " | " + KCAT_PRODUCE);

    static final Job IMPORT_JSON =
            write("an import", Input::jsonLines, "tailrace produce $TOPIC $FILE --key-column id");
    static final Job PYTHON_JSON =
            write("Python's json, piped to kcat", Input::jsonLines, KEYS_OF_JSON + " | " + KCAT_PRODUCE);

    static final Job CONSUME = read("tailrace consume", "tailrace consume $TOPIC --end");
    static final Job KCAT_C = read("kcat", KCAT_CONSUME);

    static final Job CONSUME_JSON = read("tailrace consume --json", "tailrace consume $TOPIC --end --json");
    static final Job KCAT_J = read("kcat -J", KCAT_CONSUME + " -J");

    static final Job SYNCED_COPY =
            onFile("a synced copy of the file", Input::keyed, "dd if=$FILE bs=1M conv=fsync status=none");
    static final Job COPY = onFile("a copy of the file", Input::keyed, "dd if=$FILE bs=1M status=none");
    static final Job PYTHON_CONVERT = onFile("Python's csv and json", Input::csv, CSV_TO_JSON);

    static final Job GREP_TEXT = Job.command("grep -i", trial -> {
        int repeats = HttpJobs.searches(trial);
        trial.shell().set("FILE", trial.input().keyed());
        trial.timedScript(repeats * HttpJobs.rareChecksum(trial), "grep -i zurich $FILE;".repeat(repeats));
    });

    static final Job GREP_FIELD = Job.command("grep for the field's text", trial -> {
        trial.shell().set("FILE", trial.input().keyed());
        trial.timedScript(HttpJobs.rareChecksum(trial), "grep -F '\"city\":\"Zurich\"' $FILE");
    });

    /** The first look-up in a topic builds its index of keys. */
    static final Job FIRST_GET = Job.of("tailrace get", trial -> {
        trial.shell().set("TOPIC", trial.unreadTopic(Trial.COMPACTED));
        trial.timedScript(trial.input().row(0).ref(), "tailrace get $TOPIC 0");
    });

    private static final String ENCODE = "tailrace produce $TOPIC $FILE -K '\\t' --encode";
    private static final String DECODE = "tailrace consume $TOPIC --end --decode";

    static final Job ENCODE_AVRO = Job.command("tailrace produce --encode", trial -> {
        Shell shell = withSchema(trial);
        trial.timed(() -> shell.run(ENCODE));
        trial.expect(trial.input().checksum(), shell.run(DECODE).checksum());
    });

    static final Job DECODE_AVRO = Job.command("tailrace consume --decode", trial -> {
        withSchema(trial).run(ENCODE);
        trial.timedScript(trial.input().checksum(), DECODE);
    });

    private CommandJobs() {}

    private static Shell withSchema(Trial trial) throws Exception {
        String topic = trial.newTopic(Map.of());
        HttpJobs.register(trial, topic + "-value", "A row");
        return trial.shell().set("TOPIC", topic).set("FILE", trial.input().keyed());
    }

    private static Job write(String title, Format format, String script) {
        return Job.command(title, trial -> {
            String topic = trial.newTopic(Map.of());
            Shell shell = trial.shell().set("TOPIC", topic).set("FILE", format.of(trial.input()));
            trial.timed(() -> shell.run(script));
            trial.expectInputIn(topic);
        });
    }

    private static Job read(String title, String script) {
        return Job.command(title, trial -> {
            trial.shell().set("TOPIC", trial.source());
            trial.timedScript(trial.input().checksum(), script);
        });
    }

    private static Job onFile(String title, Format format, String script) {
        return Job.command(title, trial -> {
            trial.shell().set("FILE", format.of(trial.input()));
            trial.timedScript(trial.input().checksum(), script);
        });
    }
}
