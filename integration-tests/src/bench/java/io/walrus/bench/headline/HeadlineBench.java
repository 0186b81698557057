package io.walrus.bench.headline;

import io.walrus.bench.Build;
import io.walrus.bench.Comparisons;
import io.walrus.bench.EngineBench;
import io.walrus.bench.OptionParser;
import io.walrus.bench.Samples;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.wire.NatsCluster;
import io.walrus.bench.wire.Peers;
import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs the parts, reports their results, and writes the page. The exit code is 1 if a part failed,
 * and 2 for bad arguments or a missing tool.
 */
public final class HeadlineBench {
    private static final String USAGE =
            """
            usage: headline [options]   measure the rows of benchmarks.md, and write its tables and chart
              --parts a,b      only these parts; the others keep their saved results for this build
              --list           print the command of each part
              --report         measure nothing, and use the saved results
              --baseline DIR   add the Walrus of this built checkout as a competitor; repeatable
              --rounds N       this many rounds in each part, at least 3 (3 to 11)
              --dir DIR        where the servers store their data (target/bench-data)
              --results DIR    where the samples and the summary go (target/bench-results)
              --quick          a smoke test, which writes a copy of the page beside its results
            """;
    private static final int ROUNDS_MIN = 3;

    private final PrintStream out;
    private final PrintStream progress;
    private final Build build = Build.current();
    private final Path docs = build.checkout().resolve("node/docs");
    private final Page page = new Page(docs.resolve("benchmarks.md"));
    private final List<Build> baselines = new ArrayList<>();
    private final List<String> overrides = new ArrayList<>();
    private List<Part> parts = List.of(Part.values());
    private boolean isQuick;
    private boolean listsParts;
    private Path dir = Path.of("target", "bench-data");
    private Path results = Path.of("target", "bench-results");

    private HeadlineBench(PrintStream out, PrintStream progress) {
        this.out = out;
        this.progress = progress;
    }

    /** Runs the suite and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws Exception {
        var bench = new HeadlineBench(out, progress);
        try {
            bench.parse(List.of(args).subList(1, args.length));
        } catch (IllegalArgumentException bad) {
            progress.println(bad.getMessage() + "\n" + USAGE);
            return 2;
        }
        if (bench.listsParts) {
            bench.parts.forEach(part -> out.println(bench.describe(part)));
            return 0;
        }
        return bench.prepare() ? bench.measureAll() : 2;
    }

    private boolean prepare() throws Exception {
        List<Tool> tools = parts.stream().flatMap(part -> part.tools.stream()).distinct().toList();
        List<String> problems = tools.stream().flatMap(tool -> tool.problem().stream()).toList();
        if (!problems.isEmpty()) {
            problems.forEach(progress::println);
            return false;
        }
        page.checkMarkers();
        if (tools.contains(Tool.NATS)) {
            // Building the server must not count towards a part's time limit.
            NatsCluster.binary();
        }
        return true;
    }

    private int measureAll() throws Exception {
        String checksum = build.checksum();
        Path saved =
                Files.createDirectories(
                        results.resolve("headline-" + checksum + (isQuick ? "-quick" : "")));
        boolean isGood = true;
        for (Part part : parts) {
            progress.println("=== " + describe(part));
            long startNanos = System.nanoTime();
            try {
                measure(part, saved, checksum);
            } catch (IOException failure) {
                progress.println("=== " + part.label() + " FAILED: " + failure.getMessage());
                isGood = false;
            }
            progress.printf(
                    "=== %s took %d s%n",
                    part.label(), TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
        }
        report(saved);
        return isGood ? 0 : 1;
    }

    /** The samples replace those of an earlier run only if the whole part succeeds. */
    private void measure(Part part, Path saved, String checksum)
            throws IOException, InterruptedException {
        Path partial = Files.writeString(saved.resolve(part.label() + ".partial"), "");
        runSuite(part, partial);
        if (!build.checksum().equals(checksum)) {
            throw new IOException(build.jar() + " has changed since the run began");
        }
        var samples = new Samples();
        samples.load(partial);
        for (Headline headline : Headline.ALL) {
            if (headline.part() == part && !headline.isMeasured(samples)) {
                throw new IOException(
                        "a round of '" + headline.row() + "' has no result in " + partial);
            }
        }
        Files.move(partial, samplesOf(part, saved), StandardCopyOption.REPLACE_EXISTING);
    }

    private void runSuite(Part part, Path samples) throws IOException, InterruptedException {
        Path data = dir.resolve("headline");
        var arguments = new ArrayList<>(arguments(part));
        arguments.addAll(List.of("--dir", data.toString()));
        String property = Samples.FILE_PROPERTY + "=" + samples.toAbsolutePath();
        Process suite =
                new ProcessBuilder(Machine.javaCommand(property, EngineBench.class, arguments))
                        .inheritIO()
                        .start();
        long secondsMax = part.limit(baselines).toSeconds();
        boolean hasEnded = suite.waitFor(secondsMax, TimeUnit.SECONDS);
        if (!hasEnded) {
            List<ProcessHandle> servers = suite.descendants().toList();
            suite.destroyForcibly();
            servers.forEach(ProcessHandle::destroyForcibly);
        }
        if (suite.waitFor() != 0) {
            Peers.end(List.of(), data);
            throw new IOException(
                    (hasEnded ? "the suite failed" : "it took more than " + secondsMax + " s")
                            + "; its samples so far are in "
                            + samples);
        }
    }

    private void report(Path saved) throws Exception {
        var samples = new Samples();
        List<String> missing = new ArrayList<>();
        for (Part part : Part.values()) {
            if (Files.exists(samplesOf(part, saved))) {
                samples.load(samplesOf(part, saved));
            } else {
                missing.add(part.label());
            }
        }
        String summary = Machine.describe(dir) + "\n\n" + summary(samples);
        out.println(summary);
        progress.println("written to " + Files.writeString(saved.resolve("summary.md"), summary));
        if (missing.isEmpty()) {
            String machine =
                    "These figures compare Walrus %s with %s.\n\n%s.\n"
                            .formatted(build.version(), Tool.peerVersions(), Machine.describe(dir));
            Path target = isQuick ? saved : docs;
            page.write(samples, machine, target);
            progress.println("wrote the page and the chart in " + target);
            if (!isQuick) {
                page.updateQuotesIn(build.checkout().resolve("README.md"));
            }
        } else {
            progress.println(
                    "the page is unchanged; to complete it, run --parts "
                            + String.join(",", missing));
        }
    }

    /** Returns a table with the targets, and the ratios to all saved baselines. */
    private static String summary(Samples samples) {
        List<String> builds =
                Headline.ALL.stream()
                        .flatMap(headline -> samples.systems(headline.row()).stream())
                        .filter(Build::isBaseline)
                        .distinct()
                        .toList();
        var titles =
                new ArrayList<>(
                        List.of("Workload", "Peer", "Rounds", "Walrus", "÷ peer", "Target"));
        builds.forEach(name -> titles.add("÷ " + name));
        var table = new StringBuilder(Section.heading(titles));
        for (Headline headline : Headline.ALL) {
            if (headline.isMeasured(samples)) {
                var cells =
                        new ArrayList<>(List.of(headline.title(), headline.firstPeer().title()));
                cells.add(Integer.toString(headline.rounds(samples)));
                cells.add(
                        headline.median(samples, headline.section().ours) + " " + headline.unit());
                cells.add(headline.ratios(samples, headline.firstPeer().system()).text("%.2f"));
                cells.add(headline.verdict(samples));
                builds.forEach(name -> cells.add(headline.ratios(samples, name).text("%.2f")));
                table.append(ManualPage.line(cells));
            }
        }
        return table.toString();
    }

    private static Path samplesOf(Part part, Path saved) {
        return saved.resolve(part.label() + ".tsv");
    }

    private String describe(Part part) {
        return part.label() + ": " + String.join(" ", arguments(part));
    }

    private List<String> arguments(Part part) {
        return Stream.concat(part.arguments(isQuick, baselines).stream(), overrides.stream())
                .toList();
    }

    private void parse(List<String> arguments) {
        OptionParser.parse(
                arguments,
                Map.of(
                        "--list", () -> listsParts = true,
                        "--report", () -> parts = List.of(),
                        "--quick", () -> isQuick = true),
                this::set);
    }

    private void set(String name, String value) {
        switch (name) {
            case "--parts" -> parts = Stream.of(value.split(",")).map(Part::named).toList();
            case "--baseline" -> Build.addBaseline(baselines, value);
            case "--rounds" -> {
                if (Comparisons.number(name, value) < ROUNDS_MIN) {
                    throw new IllegalArgumentException(
                            "--rounds must be at least " + ROUNDS_MIN + ", got " + value);
                }
                overrides.addAll(List.of(name, value));
            }
            case "--dir" -> dir = Path.of(value);
            case "--results" -> results = Path.of(value);
            default -> throw new IllegalArgumentException("unknown option: " + name);
        }
    }
}
