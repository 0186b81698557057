package io.walrus.node.doctor;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code walrus doctor}: is this machine fit for a node, and what may be expected of it? */
@Command(
        name = "doctor",
        description = "Check whether this machine and its disk are suitable for running a node.",
        sortOptions = false,
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Writes test data under the data directory for a few seconds. Each result is marked"
                    + " 'ok', 'note' or, for a serious problem, 'hurts'. Exits with code 1 if there is"
                    + " a serious problem."
        })
public final class DoctorCommand implements Callable<Integer> {

    private static final int PORT_MAX = 65_535;
    private static final int MILLIS_MAX = 60_000;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            defaultValue = "data",
            description = "Data directory to check (default: ./data).")
    private Path dataDir;

    @Option(
            names = "--host",
            paramLabel = "HOST",
            defaultValue = "127.0.0.1",
            description = "Address on which to check the ports (default: 127.0.0.1).")
    private String host;

    @Option(
            names = "--client-port",
            paramLabel = "PORT",
            defaultValue = "8080",
            description = "Client port to check; 0 skips the check (default: 8080).")
    private int clientPort;

    @Option(
            names = "--raft-port",
            paramLabel = "PORT",
            defaultValue = "6000",
            description = "Raft port to check; 0 skips the check (default: 6000).")
    private int raftPort;

    @Option(
            names = "--kafka-port",
            paramLabel = "PORT",
            defaultValue = "0",
            description = "Kafka port to check; 0 skips the check (default: 0).")
    private int kafkaPort;

    @Option(
            names = "--millis",
            paramLabel = "N",
            defaultValue = "1000",
            description =
                    "Duration in milliseconds of each of the write tests, with 1, 10 and 100"
                            + " writers (default: 1000).")
    private int millis;

    private final PrintStream out;
    private final PrintStream err;
    private final LongSupplier nanoClock;

    /**
     * @param out takes the findings
     * @param err takes errors
     * @param nanoClock what the measuring goes by
     */
    public DoctorCommand(PrintStream out, PrintStream err, LongSupplier nanoClock) {
        this.out = out;
        this.err = err;
        this.nanoClock = nanoClock;
    }

    @Override
    public Integer call() throws IOException {
        if (!isPort(clientPort)
                || !isPort(raftPort)
                || !isPort(kafkaPort)
                || millis < 1
                || millis > MILLIS_MAX) {
            err.println(
                    "walrus doctor: ports must be between 0 and 65535, and --millis must be between"
                            + " 1 and 60000; see --help");
            return 2;
        }
        Path existing = DiskCheck.existing(dataDir);
        List<Finding> findings = new ArrayList<>(MachineCheck.check());
        addPort(findings, "client", clientPort);
        addPort(findings, "raft", raftPort);
        addPort(findings, "kafka", kafkaPort);
        findings.addAll(DiskCheck.check(existing));
        findings.add(StorageCheck.check());
        DiskCheck.growth(dataDir, System.currentTimeMillis()).ifPresent(findings::add);
        findings.addAll(SyncCheck.check(existing, millis, nanoClock));
        findings.forEach(this::print);
        long hurting =
                findings.stream()
                        .filter(finding -> finding.verdict() == Finding.Verdict.HURTS)
                        .count();
        out.println(
                hurting == 0
                        ? "No serious problems found."
                        : hurting
                                + (hurting == 1
                                        ? " serious problem found."
                                        : " serious problems found."));
        return hurting == 0 ? 0 : 1;
    }

    private void addPort(List<Finding> findings, String purpose, int port) {
        if (port > 0) {
            findings.add(PortCheck.check(purpose, host, port));
        }
    }

    private void print(Finding finding) {
        out.printf(
                "%-6s %-7s %s%n",
                finding.verdict().name().toLowerCase(Locale.ROOT),
                finding.subject(),
                finding.text());
    }

    private static boolean isPort(int port) {
        return port >= 0 && port <= PORT_MAX;
    }
}
