package io.walrus.bench.aging;

import io.walrus.bench.Comparison;
import io.walrus.bench.machine.Machine;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * The {@code aging} suite: each row's table on standard output when the row ends, and each figure
 * on standard error as soon as it is known. A row that fails keeps its figures, and the others
 * still run.
 *
 * <p>The exit code is 1 if a step failed or {@code --check} found a missed target, and 2 for bad
 * arguments.
 */
public final class AgingBench {
    private AgingBench() {}

    /** Runs the suite and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws IOException {
        AgingOptions options;
        try {
            options = new AgingOptions(List.of(args).subList(1, args.length));
        } catch (IllegalArgumentException e) {
            progress.println(e.getMessage() + "\n" + AgingOptions.USAGE);
            return 2;
        }
        if (options.listsRows) {
            AgingOptions.ROWS.forEach(out::println);
            return 0;
        }
        Path file =
                Files.createDirectories(options.results)
                        .resolve("aging-" + System.currentTimeMillis() + ".md");
        String heading =
                Machine.describe(options.dir) + "\nCommand: `" + String.join(" ", args) + "`\n";
        out.print(heading);
        Files.writeString(file, heading);
        Machine.warnIfBusy(progress);
        boolean isGood = true;
        for (String row : options.rows) {
            var comparison = new Comparison(row, progress);
            comparison.attempt("the row", () -> measure(row, options, comparison));
            out.print(comparison.table());
            Files.writeString(file, comparison.table(), StandardOpenOption.APPEND);
            isGood &= !comparison.hasFailed() && (!options.check || comparison.meetsTargets());
        }
        progress.println("written to " + file);
        return isGood ? 0 : 1;
    }

    private static void measure(String row, AgingOptions options, Comparison comparison)
            throws Exception {
        switch (row) {
            case "segments" -> new SegmentsRow(options, comparison).run();
            case "idle-data" -> new IdleRow(options, comparison).run();
            case "producers" -> new ProducersRow(options, comparison).run();
            case "background" -> new BackgroundRow(options, comparison).run();
            default -> throw new IllegalArgumentException("unknown row: " + row);
        }
    }
}
