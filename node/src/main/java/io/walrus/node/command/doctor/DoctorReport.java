package io.walrus.node.command.doctor;

import io.walrus.internal.NativeLibraries;
import io.walrus.internal.ZstdLibrary;
import io.walrus.text.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongSupplier;

/** Runs the checks of {@code walrus doctor}, and collects their findings in that order. */
public final class DoctorReport {

    private static final String SETTINGS = "config";

    private final List<Finding> findings = new ArrayList<>();

    /** Adds a warning about the node's settings. */
    public void warning(String text) {
        findings.add(Finding.note(SETTINGS, text));
    }

    /**
     * Adds the reasons why the node cannot start with its settings, or says that there are none.
     */
    public void checkSettings(List<String> problems) {
        problems.forEach(problem -> findings.add(Finding.hurts(SETTINGS, problem)));
        if (problems.isEmpty()) {
            findings.add(Finding.ok(SETTINGS, "the settings are valid"));
        }
    }

    /** Checks Java, the memory and the limit on open files. */
    public void checkMachine() {
        findings.addAll(MachineCheck.check());
    }

    /**
     * Checks that a port is free, unless it is disabled or will be chosen at the start.
     *
     * @param purpose the prefix of the port's flags
     */
    public void checkPort(String purpose, String setting, String host, int port) {
        if (port > 0) {
            findings.add(tryPort(purpose, setting, host, port));
        }
    }

    /** Checks the disk of a data directory, with write tests of the given length. */
    public void checkDisk(Path dataDir, int millis, LongSupplier nanoClock) throws IOException {
        Path existing = DiskCheck.existing(dataDir);
        NativeLibraries.fallBackTo(existing);
        findings.addAll(DiskCheck.check(existing));
        findings.add(StorageCheck.check());
        findings.add(StorageCheck.zstd(ZstdLibrary.isUsable()));
        DiskCheck.growth(dataDir, System.currentTimeMillis()).ifPresent(findings::add);
        findings.addAll(SyncCheck.check(existing, millis, nanoClock));
    }

    /** Checks the object store, if the node has one. */
    public void checkObjectStore(String location, Map<String, String> environment) {
        if (!location.isEmpty()) {
            findings.add(ObjectStoreCheck.check(location, environment));
        }
    }

    /** Returns the number of findings that would cost data, speed or a start. */
    public long seriousProblems() {
        return findings.stream().filter(one -> one.verdict() == Finding.Verdict.HURTS).count();
    }

    /** Returns a line for each finding, and a summary. */
    public List<String> lines() {
        var lines = new ArrayList<String>();
        for (Finding finding : findings) {
            lines.add(
                    "%-6s %-7s %s"
                            .formatted(
                                    finding.verdict().name().toLowerCase(Locale.ROOT),
                                    finding.subject(),
                                    finding.text()));
        }
        long serious = seriousProblems();
        lines.add(
                "%s serious %s found."
                        .formatted(
                                serious == 0 ? "No" : serious,
                                serious == 1 ? "problem" : "problems"));
        return lines;
    }

    /** Checks whether a node could listen on a port, by listening there for a moment. */
    private static Finding tryPort(String purpose, String setting, String host, int port) {
        String place = purpose + " port " + HostPort.text(host, port);
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getByName(host), port));
            return Finding.ok("ports", place + " is free");
        } catch (IOException taken) {
            return Finding.hurts(
                    "ports",
                    "%s cannot be used: %s; stop the process that uses it, or choose another %s"
                            .formatted(place, taken.getMessage(), setting));
        }
    }
}
