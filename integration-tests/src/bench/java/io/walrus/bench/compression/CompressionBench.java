package io.walrus.bench.compression;

import static io.walrus.bench.Comparisons.number;

import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparisons;
import io.walrus.bench.OptionParser;
import io.walrus.metadata.FeatureLevel;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The {@code compression} suite and its options, which do not change after parsing. The exit code
 * is 1 if the row failed or {@code --check} found a missed target, and 2 for bad arguments.
 */
public final class CompressionBench {

    private static final String USAGE =
            """
            usage: compression [options]   the CPU time in which three replicas compress a segment
              --rounds N         measured segments (5)
              --warmups N        segments before those (8)
              --mib N            the size of each segment (192)
              --record-bytes N   the size of each JSON record (1024)
              --jvm 'FLAGS'      more flags for the nodes' JVMs
              --quick            a smoke test
              --check            exit with 1 if the target is missed
              --dir DIR          where the nodes keep their data (target/bench-data)
              --results DIR      where the table and the logs go (target/bench-results)
            """;

    int rounds = 5;
    int warmups = 8;
    int mib = 192;
    int recordBytes = 1_024;

    private String jvmFlags = "";
    private boolean check;
    private Path dir = Path.of("target", "bench-data");
    private Path results = Path.of("target", "bench-results");

    private CompressionBench(List<String> arguments) {
        OptionParser.parse(
                arguments,
                Map.of("--check", () -> check = true, "--quick", this::shrink),
                this::set);
    }

    /** Runs the suite and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws IOException {
        CompressionBench bench;
        try {
            bench = new CompressionBench(List.of(args).subList(1, args.length));
        } catch (IllegalArgumentException bad) {
            progress.println(bad.getMessage() + "\n" + USAGE);
            return 2;
        }
        return new Comparisons(List.of(args), bench.setup(), bench.check)
                .run(List.of("sealed-segment"), bench::measure, out, progress);
    }

    private void measure(String row, Comparison comparison) throws Exception {
        try (var cluster = new BenchCluster("compression-" + row, 3, setup())) {
            cluster.start();
            cluster.call(client -> client.upgradeCluster(FeatureLevel.INTEGRITY));
            new SealedSegmentRow(this, cluster, comparison).run();
        }
    }

    private BenchCluster.Setup setup() {
        // A compiler thread that ended would take its CPU time out of the compilers' sum.
        String flags = "-XX:-UseDynamicNumberOfCompilerThreads " + jvmFlags;
        return new BenchCluster.Setup(dir, results, flags, Duration.ofMinutes(2));
    }

    private void shrink() {
        rounds = 1;
        warmups = 0;
        mib = 8;
    }

    private void set(String name, String value) {
        switch (name) {
            case "--rounds" -> rounds = number(name, value);
            case "--warmups" -> warmups = number(name, value);
            case "--mib" -> mib = number(name, value);
            case "--record-bytes" -> recordBytes = number(name, value);
            case "--jvm" -> jvmFlags = value;
            case "--dir" -> dir = Path.of(value);
            case "--results" -> results = Path.of(value);
            default -> throw new IllegalArgumentException("unknown option: " + name);
        }
    }
}
