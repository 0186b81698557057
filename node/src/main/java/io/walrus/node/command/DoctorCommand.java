package io.walrus.node.command;

import io.walrus.node.NodeOptions;
import io.walrus.node.command.doctor.DoctorReport;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.security.ConfiguredListeners;
import java.io.IOException;
import java.io.PrintStream;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code walrus doctor}: checks a node's settings and its machine without starting it. */
@Command(
        name = "doctor",
        description = {
            "Check whether a node can run on this machine and its disk.",
            "Accepts the same flags, environment variables and configuration file as 'walrus node'."
        },
        sortOptions = false,
        mixinStandardHelpOptions = true,
        modelTransformer = OptionFlags.class,
        footer = {
            "",
            "Writes test data under the data directory for a few seconds, and to the object store. Each result is marked"
                    + " 'ok', 'note' or, for a serious problem, 'hurts'. Exits with code 1 if there is"
                    + " a serious problem. A port that is set to 0 is not checked."
        })
public final class DoctorCommand implements Callable<Integer> {

    private static final int MILLIS_MAX = 60_000;

    @Option(
            names = "--host",
            paramLabel = "HOST",
            description = "Check all ports on this address instead of their own.")
    private @Nullable String host;

    @Option(
            names = "--millis",
            paramLabel = "N",
            description =
                    "Duration in milliseconds of each of the write tests, with 1, 10 and 100"
                            + " writers (default: 1000).")
    private int millis = 1_000;

    @Mixin private final NodeSettings settings;
    @Spec private @Nullable CommandSpec spec;

    private final Map<String, String> environment;
    private final PrintStream out;
    private final PrintStream err;
    private final LongSupplier nanoClock;

    /**
     * @param nanoClock the clock of the write tests
     */
    public DoctorCommand(
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            LongSupplier nanoClock) {
        this.settings = new NodeSettings(environment);
        this.environment = environment;
        this.out = out;
        this.err = err;
        this.nanoClock = nanoClock;
    }

    @Override
    public Integer call() throws IOException {
        if (millis < 1 || millis > MILLIS_MAX) {
            err.println("walrus doctor: --millis must be between 1 and 60000; see --help");
            return 2;
        }
        var report = new DoctorReport();
        NodeOptions options;
        try {
            settings.checkProcessSettings();
            options =
                    settings.options(
                            NodeOptions.DEFAULTS,
                            null,
                            OptionFlags.given(Objects.requireNonNull(spec)),
                            report::warning);
        } catch (IllegalArgumentException | IOException badOption) {
            err.println("walrus doctor: " + badOption.getMessage());
            return 2;
        }
        ExposedPort.warnings(options).forEach(report::warning);
        report.checkSettings(settings.problems(options, report::warning));
        report.checkMachine();
        for (ListenerOptions.Port port : ConfiguredListeners.portsOf(options)) {
            report.checkPort(
                    port.protocol(), port.numberSetting(), hostOr(port.host()), port.number());
        }
        report.checkPort("raft", "--raft-port", hostOr(options.raftHost()), options.raftPort());
        report.checkPort("http", "--http-port", hostOr(options.httpHost()), options.httpPort());
        report.checkDisk(options.directory(), millis, nanoClock);
        report.checkObjectStore(options.objectStore(), environment);
        report.lines().forEach(out::println);
        return report.seriousProblems() == 0 ? 0 : 1;
    }

    private String hostOr(String configured) {
        return host != null ? host : configured;
    }
}
