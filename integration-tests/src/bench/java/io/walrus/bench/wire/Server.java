package io.walrus.bench.wire;

import io.walrus.bench.Build;
import io.walrus.it.process.WalrusJar;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A server in a process of its own, on a free port; closing kills it and removes its files. */
public final class Server implements AutoCloseable {
    /** The value of {@code WALRUS_WARM_UP} that leaves the choice to the node. */
    public static final String DEFAULT_WARM_UP = "";

    private static final List<String> JVM_FLAGS = List.of("-Xms512m", "-Xmx512m", "-XX:+UseG1GC");
    private static final Pattern CLIENTS = Pattern.compile("clients +\\S+:(\\d+)");
    private static final Pattern RAFT = Pattern.compile("raft +(\\S+:\\d+)");

    private final Process process;
    private final Path dir;
    private int port;
    private String raft = "";

    private Server(List<String> command, Map<String, String> environment, Path dir)
            throws IOException {
        this(command, environment, dir, ProcessBuilder.Redirect.INHERIT);
    }

    private Server(
            List<String> command,
            Map<String, String> environment,
            Path dir,
            ProcessBuilder.Redirect log)
            throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(log);
        builder.environment().putAll(environment);
        this.process = builder.start();
        this.dir = dir;
    }

    /** A bare Vert.x echo, with the libraries of the node. */
    static Server echo() throws IOException {
        String classPath =
                WalrusJar.path() + File.pathSeparator + System.getProperty("java.class.path");
        return new Server(java("-cp", classPath, EchoMain.class.getName()), Map.of(), null)
                .awaitReady("clients");
    }

    /** A node as small as the pages of operations say. */
    static Server idleNode(WireBench.Setting setting) throws IOException {
        return node(setting, Map.of("JDK_JAVA_OPTIONS", "-Xmx128m"));
    }

    /** Memory of the process, as the system counts it; not a number where it does not say. */
    double residentMib() throws IOException {
        Path status = Path.of("/proc", Long.toString(process.pid()), "status");
        if (Files.notExists(status)) {
            return Double.NaN;
        }
        return Files.readAllLines(status).stream()
                .filter(line -> line.startsWith("VmRSS:"))
                .mapToDouble(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1024.0)
                .findFirst()
                .orElse(Double.NaN);
    }

    static Server node(WireBench.Setting setting, Map<String, String> environment, String... more)
            throws IOException {
        return node(setting.build(), setting.dir(), environment, more);
    }

    /** Starts a node with the build's {@code walrus} script; {@code more} are its flags. */
    public static Server node(
            Build build, Path dir, Map<String, String> environment, String... more)
            throws IOException {
        List<String> flags = new ArrayList<>(List.of("--client-port", "0", "--raft-port", "0"));
        flags.addAll(List.of(more));
        return node(build, dir, environment, Hosts.LOCAL, flags);
    }

    /** Starts a node on one of the hosts. The flags must include its ports. */
    static Server node(
            Build build, Path dir, Map<String, String> environment, Hosts hosts, List<String> flags)
            throws IOException {
        Map<String, String> all = new HashMap<>(environment);
        // Rows warm their nodes up with their own work, and an idle node must not disturb the run
        // of a peer.
        all.putIfAbsent("WALRUS_WARM_UP", "0");
        all.remove("WALRUS_WARM_UP", DEFAULT_WARM_UP);
        all.put("JAVA_HOME", System.getProperty("java.home"));
        Path own = Files.createTempDirectory(dir, "node");
        List<String> command =
                new ArrayList<>(
                        List.of(build.launcher().toString(), "node", "--data-dir", own.toString()));
        command.addAll(flags);
        return new Server(hosts.command(command), all, own).awaitReady("stop it with");
    }

    /**
     * Starts a node with only the given flags, without waiting for it. Closing it keeps its files,
     * so that it can be restarted.
     */
    public static Server launch(
            Build build, List<String> flags, Map<String, String> environment, Path log)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(build.launcher().toString(), "node"));
        command.addAll(flags);
        Map<String, String> all = new HashMap<>(environment);
        all.put("JAVA_HOME", System.getProperty("java.home"));
        return new Server(command, all, null, ProcessBuilder.Redirect.appendTo(log.toFile()));
    }

    /** Waits until a node from {@link #launch} reports that it is ready. */
    public void awaitReady() throws IOException {
        awaitReady("stop it with");
    }

    private Server awaitReady(String lastLine) throws IOException {
        BufferedReader said =
                new BufferedReader(
                        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
        String line;
        while ((line = said.readLine()) != null) {
            Matcher clients = CLIENTS.matcher(line);
            if (clients.find()) {
                port = Integer.parseInt(clients.group(1));
            }
            Matcher found = RAFT.matcher(line);
            if (found.find()) {
                raft = found.group(1);
            }
            if (line.contains(lastLine)) {
                return this;
            }
        }
        throw new IOException("the server ended before it was ready; see its log");
    }

    public ProcessHandle process() {
        return process.toHandle();
    }

    public int port() {
        return port;
    }

    /** SIGTERM, without waiting. */
    void terminate() {
        process.toHandle().destroy();
    }

    /** SIGTERM; it is gone afterwards. */
    public void stop() {
        terminate();
        process.onExit().join();
    }

    /** SIGKILL; it is gone afterwards. */
    public void kill() {
        process.toHandle().destroyForcibly();
        process.toHandle().onExit().join();
    }

    /** Where other nodes join. */
    String raft() {
        return raft;
    }

    @Override
    public void close() throws IOException {
        kill();
        if (dir != null) {
            try (Stream<Path> files = Files.walk(dir)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    private static List<String> java(String... program) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java")
                                        .toString()));
        command.addAll(JVM_FLAGS);
        command.addAll(List.of(program));
        return command;
    }
}
