package io.walrus.bench.aging;

import io.walrus.bench.Comparison;
import io.walrus.bench.Comparisons;
import java.io.IOException;
import java.io.PrintStream;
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
        return new Comparisons(List.of(args), options.setup(), options.check)
                .run(
                        options.rows,
                        (row, comparison) -> measure(row, options, comparison),
                        out,
                        progress);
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
