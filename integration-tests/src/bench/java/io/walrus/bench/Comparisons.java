package io.walrus.bench;

import io.walrus.bench.machine.Machine;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * Runs a suite in which each row is a {@link Comparison}, and prints and saves its tables.
 *
 * @param command the name of the suite and its arguments
 * @param checksTargets whether a missed target fails the run
 */
public record Comparisons(List<String> command, BenchCluster.Setup setup, boolean checksTargets) {
    public interface Rows {
        void measure(String row, Comparison comparison) throws Exception;
    }

    /** Returns the exit code. A row that fails keeps its figures, and the others still run. */
    public int run(List<String> names, Rows rows, PrintStream out, PrintStream progress)
            throws IOException {
        Path file =
                Files.createDirectories(setup.results())
                        .resolve(command.get(0) + "-" + System.currentTimeMillis() + ".md");
        String heading =
                Machine.describe(setup.dir()) + "\nCommand: `" + String.join(" ", command) + "`\n";
        out.print(heading);
        Files.writeString(file, heading);
        Machine.warnIfBusy(progress);
        boolean isGood = true;
        for (String row : names) {
            var comparison = new Comparison(row, progress);
            comparison.attempt("the row", () -> rows.measure(row, comparison));
            out.print(comparison.table());
            Files.writeString(file, comparison.table(), StandardOpenOption.APPEND);
            isGood &= !comparison.hasFailed() && (!checksTargets || comparison.meetsTargets());
        }
        progress.println("written to " + file);
        return isGood ? 0 : 1;
    }

    /** Parses the value of an option. */
    public static int number(String name, String value) {
        if (!value.matches("[1-9]\\d{0,8}")) {
            throw new IllegalArgumentException(
                    name + " must be a whole number of at least 1, got '" + value + "'");
        }
        return Integer.parseInt(value);
    }
}
