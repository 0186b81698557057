package io.walrus.bench;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** The figures and failures of one row, which compares two sides. One thread uses it. */
public final class Comparison {
    /** The young or undisturbed cluster, and the one that is compared with it. */
    public enum Side {
        REFERENCE,
        SUBJECT;

        /** Returns both sides, in an order that alternates between rounds. */
        public static List<Side> inRound(int round) {
            return round % 2 == 1 ? List.of(REFERENCE, SUBJECT) : List.of(SUBJECT, REFERENCE);
        }

        public <T> T of(List<T> pair) {
            return pair.get(this == REFERENCE ? 0 : 1);
        }
    }

    /**
     * A line of the table, with the targets for its median ratio and the subject's largest value.
     */
    public record Figure(String title, double ratioMin, double ratioMax, double valueMax) {
        public static final double ANY = Double.POSITIVE_INFINITY;

        public Figure(String title, double ratioMax) {
            this(title, ratioMax, ANY);
        }

        public Figure(String title, double ratioMax, double valueMax) {
            this(title, 0, ratioMax, valueMax);
        }

        public Figure(String title) {
            this(title, ANY);
        }
    }

    public interface Step {
        void run() throws Exception;
    }

    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final String row;
    private final PrintStream progress;
    private final long startNanos = System.nanoTime();
    private final Samples samples = new Samples();
    private final Set<Figure> figures = new LinkedHashSet<>();
    private final List<String> failures = new ArrayList<>();
    private List<String> sideNames = List.of("reference", "subject");
    private long lastNoteNanos = startNanos;
    private int round;

    public Comparison(String row, PrintStream progress) {
        this.row = row;
        this.progress = progress;
    }

    public void nameSides(String reference, String subject) {
        sideNames = List.of(reference, subject);
    }

    /** Ratios are taken within a round. */
    public void beginRound(int number) {
        round = number;
        note("round " + number);
    }

    public void add(Figure figure, Side side, double value) {
        figures.add(figure);
        samples.add(name(figure), side.name(), round, value);
        note(side.of(sideNames) + ": " + figure.title() + ": " + Table.number(value));
    }

    /** Runs a step, and records its failure instead of throwing it. */
    public void attempt(String what, Step step) {
        try {
            step.run();
        } catch (Exception failure) {
            fail(what + " failed: " + failure);
            failure.printStackTrace(progress);
        }
    }

    public void fail(String reason) {
        failures.add(reason);
        note("FAILED: " + reason);
    }

    public void note(String line) {
        lastNoteNanos = System.nanoTime();
        progress.printf(
                "%s, %d s: %s%n",
                row, TimeUnit.NANOSECONDS.toSeconds(lastNoteNanos - startNanos), line);
    }

    /** Prints the line if nothing has been printed for ten seconds. */
    public void noteSometimes(Callable<String> line) throws Exception {
        if (System.nanoTime() - lastNoteNanos >= PROGRESS_NANOS) {
            note(line.call());
        }
    }

    public boolean hasFailed() {
        return !failures.isEmpty();
    }

    public boolean meetsTargets() {
        return figures.stream().allMatch(this::meetsTarget);
    }

    /** Returns a Markdown table of medians, each with its minimum and maximum. */
    public String table() {
        var table = new StringBuilder("\n### " + row + "\n\n");
        table.append("| | " + String.join(" | ", sideNames) + " | ratio | target |\n");
        table.append("|---|---:|---:|---:|---|\n");
        figures.stream().map(this::line).forEach(table::append);
        failures.forEach(failure -> table.append("\n- " + failure + "\n"));
        return table.toString();
    }

    private String line(Figure figure) {
        return "| %s | %s | %s | %s | %s |\n"
                .formatted(
                        figure.title(),
                        text(values(figure, Side.REFERENCE)),
                        text(values(figure, Side.SUBJECT)),
                        text(ratios(figure)),
                        verdict(figure));
    }

    private static String text(Spread spread) {
        return spread.min() == spread.max()
                ? Table.number(spread.median())
                : spread.text(spread.min() < 100 ? "%.2f" : "%,.0f");
    }

    private String verdict(Figure figure) {
        List<String> limits = new ArrayList<>();
        if (figure.ratioMin() > 0) {
            limits.add("at least " + figure.ratioMin() + " times");
        }
        if (Double.isFinite(figure.ratioMax())) {
            limits.add("at most " + figure.ratioMax() + " times");
        }
        if (Double.isFinite(figure.valueMax())) {
            limits.add("at most " + Table.number(figure.valueMax()));
        }
        return limits.isEmpty()
                ? ""
                : String.join(" and ", limits) + (meetsTarget(figure) ? ": met" : ": MISSED");
    }

    private boolean meetsTarget(Figure figure) {
        return isWithin(ratios(figure).median(), figure.ratioMax())
                && (figure.ratioMin() == 0 || ratios(figure).median() >= figure.ratioMin())
                && isWithin(values(figure, Side.SUBJECT).max(), figure.valueMax());
    }

    private static boolean isWithin(double value, double max) {
        return Double.isInfinite(max) || value <= max;
    }

    private Spread ratios(Figure figure) {
        return samples.ratios(name(figure), Side.SUBJECT.name(), Side.REFERENCE.name());
    }

    private Spread values(Figure figure, Side side) {
        return samples.values(name(figure), side.name());
    }

    private String name(Figure figure) {
        return Samples.name(row, figure.title());
    }
}
