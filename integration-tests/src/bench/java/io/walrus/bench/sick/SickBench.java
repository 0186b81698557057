package io.walrus.bench.sick;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.OperatingSystemMXBean;
import io.vertx.core.Vertx;
import io.walrus.bench.Build;
import io.walrus.bench.EngineBench;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.machine.NetworkNamespace;
import io.walrus.bench.machine.StolenTime;
import io.walrus.bench.wire.ClassCache;
import io.walrus.bench.wire.NatsCluster;
import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code sick} suite: the table on standard output, and each trial on standard error. The exit
 * code is 1 if a trial failed, and 2 for bad arguments.
 */
public final class SickBench {
    private static final Logger LOG = LoggerFactory.getLogger(SickBench.class);
    private static final String INSIDE = "walrus.bench.sick";
    private static final int PROMISED_SECONDS = 15;

    private interface Step {
        void run(Lane lane, Trial trial) throws Exception;
    }

    private final SickOptions options;
    private final PrintStream progress;
    private final RecoveryTable table;
    private final Deque<Trial.Plan> pending = new ArrayDeque<>();
    private final Set<String> repeated = new HashSet<>();
    private final List<String> failed = new ArrayList<>();

    private SickBench(SickOptions options, PrintStream progress) {
        this.options = options;
        this.progress = progress;
        this.table = new RecoveryTable(options);
    }

    /** Runs the suite and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws Exception {
        SickOptions options;
        try {
            options = new SickOptions(List.of(args).subList(1, args.length));
        } catch (IllegalArgumentException wrong) {
            progress.println(wrong.getMessage() + "\n" + SickOptions.USAGE);
            return 2;
        }
        if (Boolean.getBoolean(INSIDE)) {
            return new SickBench(options, progress).measure(out);
        }
        if (options.products.contains(Lane.Product.NATS)) {
            // Building the server needs the machine's network.
            NatsCluster.binary();
        }
        Machine.warnIfBusy(progress);
        return NetworkNamespace.run(
                "", INSIDE, EngineBench.class, List.of(args), progress, Cluster.WITHOUT_C2);
    }

    private int measure(PrintStream out) throws Exception {
        logClientsTo(Files.createDirectories(options.results).resolve("clients.log"));
        // Several threads can deadlock if they initialize the networking classes at the same time.
        Vertx.vertx().close().await();
        Build build = installWalrus();
        for (Lane.Product product : options.products) {
            runTrials(product, build);
        }
        String text = table.text() + "\n" + Machine.describe(options.dir) + ".\n";
        out.println("Seconds until normal service, and drains without a fault:\n\n" + text);
        Files.writeString(options.results.resolve("table.md"), text);
        if (!failed.isEmpty()) {
            progress.println(
                    "These trials failed; see their logs in "
                            + options.results
                            + ": "
                            + String.join(", ", failed));
            return 1;
        }
        if (options.page.isPresent()) {
            ManualPage page = options.page.get();
            Files.writeString(page.file(), page.withGenerated(page.text(), "sick", text));
        }
        return 0;
    }

    /** Puts the launcher beside the chosen jar, and lets it create its class archive. */
    private Build installWalrus() throws IOException, InterruptedException {
        Path dir = Files.createDirectories(options.dir.resolve("sick-walrus")).toAbsolutePath();
        CopyOption[] how = {
            StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES
        };
        var build =
                new Build(Build.CURRENT, Files.copy(options.jar, dir.resolve("walrus.jar"), how));
        Files.copy(Build.current().launcher(), build.launcher(), how);
        if (options.products.contains(Lane.Product.WALRUS)) {
            new ClassCache(build, options.dir).fill();
        }
        return build;
    }

    private void runTrials(Lane.Product product, Build build) throws Exception {
        options.plans().stream()
                .filter(
                        plan ->
                                product == Lane.Product.WALRUS
                                        || !plan.condition().isOnlyForWalrus())
                .forEach(pending::add);
        List<Lane> lanes =
                Stream.generate(() -> new Lane(product, options.dir, build))
                        .limit(options.clusters)
                        .toList();
        // Unlike mounts and network devices, cgroups would outlast an interrupted run.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> lanes.forEach(SickBench::abandon)));
        for (var trials = nextTrials(lanes); !trials.isEmpty(); trials = nextTrials(lanes)) {
            runSideBySide(trials);
        }
        for (Lane lane : lanes) {
            lane.close();
        }
    }

    private static void abandon(Lane lane) {
        try {
            lane.close();
        } catch (IOException | InterruptedException failure) {
            LOG.error("could not remove a cluster", failure);
        }
    }

    private Map<Lane, Trial> nextTrials(List<Lane> lanes) throws IOException {
        Map<Lane, Trial> trials = new LinkedHashMap<>();
        for (Lane lane : lanes) {
            Trial.Plan plan = pending.poll();
            if (plan != null) {
                trials.put(lane, new Trial(lane.product, plan, options));
            }
        }
        return trials;
    }

    private void runSideBySide(Map<Lane, Trial> trials) throws IOException, InterruptedException {
        var system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        inParallel(trials, Lane::prepare);
        // Each call reports the load since the previous one.
        system.getCpuLoad();
        StolenTime stolen = StolenTime.watch();
        inParallel(trials, Lane::hold);
        Optional<String> worstSecond = stolen.stop();
        long busyPercent = Math.round(100 * system.getCpuLoad());
        inParallel(trials, Lane::verify);
        inParallel(trials, Lane::finish);
        for (var trial : trials.entrySet()) {
            report(trial.getKey(), trial.getValue());
        }
        worstSecond.ifPresent(progress::println);
        progress.println("The processors were " + busyPercent + "% busy during these trials.\n");
    }

    private void report(Lane lane, Trial trial) throws IOException {
        for (var result : trial.secondsByLoad().entrySet()) {
            double seconds = result.getValue();
            table.add(trial.plan, result.getKey(), seconds);
            String text =
                    result.getKey() + ": " + table.format(seconds) + " s until normal service";
            if (options.check
                    && lane.product == Lane.Product.WALRUS
                    && seconds > PROMISED_SECONDS) {
                trial.fail(text + ", expected at most " + PROMISED_SECONDS);
            } else {
                trial.note(text);
            }
        }
        if (trial.plan.condition() instanceof Overload && trial.hasResult()) {
            table.addOverload(trial);
            if (options.check && !trial.drainedNodes().isEmpty()) {
                trial.fail(
                        "expected no drain, but these nodes were drained: " + trial.drainedNodes());
            }
        }
        progress.print(trial.report());
        if (!trial.hasReachedFault() && repeated.add(trial.name)) {
            Path kept = Files.createTempDirectory(options.results, trial.name + "-setup-");
            Files.move(trial.logs, kept, StandardCopyOption.REPLACE_EXISTING);
            progress.println("  The fault had not started, so this trial is set up once more.");
            progress.println("  The logs of the first attempt are in " + kept);
            pending.addFirst(trial.plan);
        } else if (trial.hasFailed()) {
            failed.add(trial.name);
        }
    }

    private static void inParallel(Map<Lane, Trial> trials, Step step) throws InterruptedException {
        List<Thread> threads = new ArrayList<>();
        trials.forEach(
                (lane, trial) ->
                        threads.add(new Thread(() -> attempt(step, lane, trial), trial.name)));
        threads.forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
    }

    private static void attempt(Step step, Lane lane, Trial trial) {
        try {
            step.run(lane, trial);
        } catch (Throwable failure) {
            LOG.error("{} failed", trial.name, failure);
            trial.fail(failure.toString());
        }
    }

    /** The clients' warnings would bury the results. The suite itself keeps the original stream. */
    private static void logClientsTo(Path file) throws IOException {
        var log = new PrintStream(Files.newOutputStream(file), true, UTF_8);
        System.setOut(log);
        System.setErr(log);
    }
}
