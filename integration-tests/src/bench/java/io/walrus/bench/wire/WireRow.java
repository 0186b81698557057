package io.walrus.bench.wire;

import io.walrus.bench.Build;
import io.walrus.bench.Samples;
import io.walrus.bench.Spread;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;

/**
 * One question. The first participant is ours; the target holds for our score divided by each other
 * one's of the same round, or for our score alone if no other one takes part.
 *
 * @param targets one for each other participant, in their order; or one for us alone; none where
 *     there is nothing to reach
 * @param isMost the targets are greatest values and not least ones
 */
record WireRow(
        String name,
        String title,
        String unit,
        Opener opener,
        List<Double> targets,
        boolean isMost) {

    /** A row whose every run starts servers of its own. */
    WireRow(
            String name,
            String title,
            String unit,
            Map<String, Script> participants,
            List<Double> targets,
            boolean isMost) {
        this(name, title, unit, setting -> new FreshServers(participants), targets, isMost);
    }

    /** Measures one participant once. */
    @FunctionalInterface
    interface Script {
        double run(WireBench.Setting setting) throws Exception;
    }

    /** What all runs of a row have in common, and who takes part in it. */
    interface Stage extends AutoCloseable {
        Map<String, Script> participants();

        /** Whether the runs share servers, so that rounds before the first one warm them up. */
        boolean sharesServers();

        @Override
        void close() throws IOException;
    }

    /** Opens a row's stage with the setting's build and directory. */
    @FunctionalInterface
    interface Opener {
        Stage open(WireBench.Setting setting) throws Exception;
    }

    private record FreshServers(Map<String, Script> participants) implements Stage {
        @Override
        public boolean sharesServers() {
            return false;
        }

        @Override
        public void close() {
            // nothing in common
        }
    }

    /** Prints the table and says whether all targets were reached. */
    boolean print(List<String> labels, Samples scores, String memory, PrintStream out) {
        out.printf("### %s: %s; %s%n%n", name, title, memory);
        out.printf(
                "| | %s: median (min–max) | ours ÷ this | target |%n|---|---:|---:|---|%n", unit);

        boolean isAlone = labels.stream().skip(1).allMatch(Build::isBaseline);
        boolean good = true;
        for (int i = 0; i < labels.size(); i++) {
            String label = labels.get(i);
            Spread own = scores.values(name, label);
            Spread ratios = scores.ratios(name, labels.get(0), label);
            String verdict = "";
            int at = isAlone ? i : i - 1;
            if (!Build.isBaseline(label) && at >= 0 && at < targets.size()) {
                double target = targets.get(at);
                double median = (isAlone ? own : ratios).median();
                boolean reached = isMost ? median <= target : median >= target;
                good &= reached;
                verdict = (reached ? "reached " : "missed ") + (isMost ? "≤ " : "≥ ") + target;
            }
            out.printf(
                    "| %s | %s | %s | %s |%n",
                    label, own.text("%,.2f"), i == 0 ? "" : ratios.text("%.2f"), verdict);
        }
        out.println();
        return good;
    }

    WireRow withoutTargets() {
        return new WireRow(name, title, unit, opener, List.of(), isMost);
    }
}
