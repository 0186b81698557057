package io.walrus.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingLong;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Summarizes the file that {@code ResultRecorder} wrote. It needs only the JDK, so that scripts can
 * run its source file.
 *
 * <ul>
 *   <li>{@code print RESULTS [EXCLUDED_TAGS]} shows the slowest classes, and what did not run.
 *   <li>{@code check RESULTS ALLOWED_SKIPS} exits with 1 if no test ran, if one failed, or if one
 *       was skipped that the file does not list.
 * </ul>
 */
public final class TestSummary {

    private static final int SLOWEST_CLASSES = 15;

    enum Kind {
        PASSED,
        FAILED,
        SKIPPED,
        CLASS_MILLIS
    }

    /** One line of the file. The detail is a reason or a duration. */
    record Row(Kind kind, String test, String detail) {

        /** The line is kept short, so that it takes one write and no other JVM can split it. */
        byte[] encode() {
            return "%s\t%.300s\t%.300s\n"
                    .formatted(kind, oneLine(test), oneLine(detail))
                    .getBytes(UTF_8);
        }

        static Row decode(String line) {
            String[] fields = line.split("\t", 3);
            return new Row(Kind.valueOf(fields[0]), fields[1], fields[2]);
        }

        private static String oneLine(String text) {
            return text.strip().replaceAll("\\s+", " ");
        }
    }

    private final List<Row> rows;
    private final PrintStream out;

    TestSummary(Path results, PrintStream out) throws IOException {
        List<String> lines = Files.exists(results) ? Files.readAllLines(results) : List.of();
        this.rows = lines.stream().map(Row::decode).toList();
        this.out = out;
    }

    public static void main(String[] arguments) throws IOException {
        var summary = new TestSummary(Path.of(arguments[1]), System.out);
        if (arguments[0].equals("print")) {
            summary.print(arguments.length > 2 ? arguments[2] : "");
        } else if (!summary.check(Path.of(arguments[2]))) {
            System.exit(1);
        }
    }

    void print(String excludedTags) {
        if (rows.isEmpty()) {
            return;
        }
        printSlowestClasses();
        printList("Skipped:", reasons(Kind.SKIPPED).toList());
        printList("Failed:", reasons(Kind.FAILED).toList());
        if (!excludedTags.isEmpty()) {
            out.printf(
                    "Left out: the tests tagged %s. See \"Build and test\" in CONTRIBUTING.md.%n",
                    excludedTags.replace(",", ", "));
        }
        out.printf(
                "%d passed, %d failed, %d skipped%n",
                rows(Kind.PASSED).count(), rows(Kind.FAILED).count(), rows(Kind.SKIPPED).count());
    }

    /** Returns whether the run counts as passed, and prints the reason if it does not. */
    boolean check(Path allowedSkips) throws IOException {
        List<String> allowed = Files.readAllLines(allowedSkips);
        List<String> unlisted =
                reasons(Kind.SKIPPED).filter(skip -> !allowed.contains(skip)).toList();
        printList(
                "These tests were skipped. Install what they need, or add their lines to %s:"
                        .formatted(allowedSkips),
                unlisted);
        List<String> failed = reasons(Kind.FAILED).toList();
        printList("Failed:", failed);
        boolean hasRun = rows(Kind.PASSED).findAny().isPresent();
        if (!hasRun) {
            out.println("Expected at least one test to pass, found none. Check the selection.");
        }
        return hasRun && unlisted.isEmpty() && failed.isEmpty();
    }

    private void printSlowestClasses() {
        Map<String, Long> millis =
                rows(Kind.CLASS_MILLIS)
                        .collect(
                                groupingBy(
                                        Row::test,
                                        summingLong(row -> Long.parseLong(row.detail()))));
        long totalMillis = millis.values().stream().mapToLong(Long::longValue).sum();
        printList(
                "The slowest of %d classes, whose times add up to %d s:"
                        .formatted(millis.size(), totalMillis / 1000),
                millis.entrySet().stream()
                        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                        .limit(SLOWEST_CLASSES)
                        .map(one -> "%4d s  %s".formatted(one.getValue() / 1000, one.getKey()))
                        .toList());
    }

    private void printList(String heading, List<String> lines) {
        if (!lines.isEmpty()) {
            out.println(heading);
            lines.forEach(line -> out.println("  " + line));
        }
    }

    private Stream<String> reasons(Kind kind) {
        return rows(kind).map(row -> row.test() + ": " + row.detail()).distinct().sorted();
    }

    private Stream<Row> rows(Kind kind) {
        return rows.stream().filter(row -> row.kind() == kind);
    }
}
