package io.walrus.bench;

import io.walrus.bench.aging.AgingBench;
import io.walrus.bench.child.Findings;
import io.walrus.bench.compression.CompressionBench;
import io.walrus.bench.engine.Engines;
import io.walrus.bench.headline.HeadlineBench;
import io.walrus.bench.kafka.DiskBench;
import io.walrus.bench.kafka.KafkaBench;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.machine.WarmMemory;
import io.walrus.bench.servers.KeysBench;
import io.walrus.bench.servers.ServersBench;
import io.walrus.bench.sick.SickBench;
import io.walrus.bench.teams.TeamsBench;
import io.walrus.bench.tiering.TieringBench;
import io.walrus.bench.topics.TopicsBench;
import io.walrus.bench.wire.WireBench;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The benchmark of the log engine: tables on standard output, progress on standard error.
 *
 * <p>Exit code 0: all measured; 1: a participant failed, or {@code --check} was given and a target
 * was missed; 2: bad arguments.
 */
public final class EngineBench {
    private final BenchOptions options;
    private final PrintStream out;
    private final PrintStream progress;

    private EngineBench(BenchOptions options, PrintStream out, PrintStream progress) {
        this.options = options;
        this.out = out;
        this.progress = progress;
    }

    public static void main(String[] args) throws Exception {
        writeArgumentFile();
        // A client's threads would otherwise keep the JVM and its servers alive after a failure.
        Thread.currentThread()
                .setUncaughtExceptionHandler(
                        (thread, failure) -> {
                            failure.printStackTrace();
                            System.exit(1);
                        });
        // An interrupted run leaves no server behind.
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(
                                () ->
                                        ProcessHandle.current()
                                                .descendants()
                                                .forEach(ProcessHandle::destroyForcibly)));
        if (args.length > 0 && args[0].equals("headline")) {
            System.exit(HeadlineBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && WireBench.knows(args[0])) {
            System.exit(WireBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && args[0].equals("servers")) {
            System.exit(ServersBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && (args[0].equals("kafka") || args[0].equals("link"))) {
            System.exit(KafkaBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && args[0].equals("disk")) {
            System.exit(DiskBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && args[0].equals("topics")) {
            System.exit(TopicsBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && args[0].equals("aging")) {
            System.exit(AgingBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && args[0].equals("teams")) {
            System.exit(TeamsBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && args[0].equals("tiering")) {
            System.exit(TieringBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && args[0].equals("compression")) {
            System.exit(CompressionBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && args[0].equals("sick")) {
            System.exit(SickBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && args[0].equals("keys")) {
            System.exit(KeysBench.run(args, System.out, System.err));
        }
        if (args.length > 0 && args[0].equals("workers")) {
            System.exit(WorkersBench.run(args, System.out, System.err));
        }
        BenchOptions options;
        try {
            options = BenchOptions.parse(args);
            options.select(EngineRows.all(options));
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.err.println(BenchOptions.USAGE);
            System.exit(2);
            return;
        }
        System.exit(new EngineBench(options, System.out, System.err).run() ? 0 : 1);
    }

    private boolean run() throws Exception {
        switch (options.action()) {
            case HELP -> out.println(BenchOptions.USAGE);
            case LIST -> list();
            case RUN -> {
                return measure();
            }
        }
        return true;
    }

    /**
     * Later runs need no Maven: {@code java @target/bench.args …} has the class path of this one.
     */
    private static void writeArgumentFile() throws IOException {
        Path target = Path.of("target");
        if (Files.isDirectory(target)) {
            Files.writeString(
                    target.resolve("bench.args"),
                    "-cp \""
                            + System.getProperty("java.class.path")
                            + "\"\n"
                            + EngineBench.class.getName()
                            + "\n");
        }
    }

    private void list() {
        for (Row row : EngineRows.all(options)) {
            out.printf("%-16s %s%n", row.name(), row.title());
            out.printf("%-16s   %s%n", "", String.join(", ", row.labels()));
        }
        out.println("engines: " + String.join(", ", Engines.names()));
    }

    private boolean measure() throws Exception {
        List<Row> rows = options.select(EngineRows.all(options));
        StringBuilder report = new StringBuilder();
        emit(report, Machine.describe(options.directory()));
        emit(report, "Command: `EngineBench " + String.join(" ", options.arguments()) + "`");
        emit(report, "Children: `" + String.join(" ", options.jvmFlags()) + "`\n");
        Machine.warnIfBusy(progress);
        boolean good = true;
        for (int gib : options.warmGib()) {
            try (WarmMemory memory = new WarmMemory(gib, progress)) {
                for (Row row : rows) {
                    Scores scores = measure(row, memory);
                    emit(report, Table.of(row, scores, memory.name()));
                    good &=
                            scores.failures().keySet().stream().allMatch(Build::isBaseline)
                                    && (!options.check() || row.missed(scores).isEmpty());
                }
            }
        }
        Files.createDirectories(options.results());
        Path file = options.results().resolve("engine-" + System.currentTimeMillis() + ".md");
        Files.writeString(file, report);
        progress.println("written to " + file);
        return good;
    }

    private void emit(StringBuilder report, String text) {
        out.println(text);
        report.append(text).append('\n');
    }

    /**
     * Round by round, and in each round every participant in turn: what disturbs one disturbs its
     * neighbours.
     */
    private Scores measure(Row row, WarmMemory memory) throws Exception {
        Scores scores = new Scores(row);
        List<Participant> running = new ArrayList<>(row.participants());
        for (int round = 1; round <= options.rounds(); round++) {
            for (Participant participant : List.copyOf(running)) {
                progress.printf(
                        "%s round %d/%d %s … ",
                        row.name(), round, options.rounds(), participant.label());
                progress.flush();
                RunDirectory runDirectory =
                        new RunDirectory(
                                options,
                                row.name(),
                                row.name() + "-" + participant.label() + "-" + round);
                try {
                    memory.giveToNextRun();
                    Findings findings = row.script().run(runDirectory, participant);
                    scores.add(participant.label(), round, findings);
                    progress.println(
                            Table.number(findings.values().get(row.metric())) + " " + row.unit());
                } catch (ChildProcessException e) {
                    progress.println(e.getMessage());
                    if (e.leftOut()) {
                        scores.leftOut(participant.label(), e.getMessage());
                    } else {
                        scores.failed(participant.label(), e.getMessage());
                    }
                    running.remove(participant);
                } finally {
                    memory.stop();
                    runDirectory.clear();
                }
            }
            Collections.rotate(running, -1);
        }
        return scores;
    }
}
