package io.walrus.node.command.demo;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A node as a child process of its own, on free ports, killed the hard way. */
final class NodeProcess implements AutoCloseable {

    private static final Pattern CLIENTS = Pattern.compile("\\s+clients\\s+(\\S+):(\\d+)");
    private static final long READY_SECONDS_MAX = 60;

    private final int id;
    private final Process process;
    private final Path log;
    private final CompletableFuture<Integer> clientPort = new CompletableFuture<>();

    private NodeProcess(int id, Process process, Path log) {
        this.id = id;
        this.process = process;
        this.log = log;
    }

    /** Starts a node on a directory, without waiting until it is ready. */
    static NodeProcess start(
            int id, Path dataDir, List<String> flags, Map<String, String> environment)
            throws IOException {
        Path log = dataDir.resolveSibling("node" + id + ".log");
        var builder =
                new ProcessBuilder(commandLine(id, dataDir, flags))
                        .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().keySet().removeIf(name -> name.startsWith("WALRUS_"));
        builder.environment().putAll(environment);
        var node = new NodeProcess(id, builder.start(), log);
        Thread reader = new Thread(node::readOutput, "demo-node-output");
        reader.setDaemon(true);
        reader.start();
        return node;
    }

    void awaitReady() throws IOException {
        try {
            clientPort.get(READY_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException notReady) {
            throw new IOException(
                    "node " + id + " did not start; the last line of its log is: " + tailOf(log));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while the node was starting", interrupted);
        }
    }

    private static List<String> commandLine(int id, Path dataDir, List<String> flags) {
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(jvmOptions(ManagementFactory.getRuntimeMXBean().getInputArguments()));
        command.addAll(List.of("-cp", System.getProperty("java.class.path")));
        command.addAll(List.of("io.walrus.node.NodeMain", "node"));
        command.addAll(List.of("--node-id", Integer.toString(id)));
        command.addAll(List.of("--data-dir", dataDir.toString()));
        command.addAll(List.of("--client-port", "0", "--warm-up", "0"));
        command.addAll(flags);
        return command;
    }

    /**
     * The nodes share the processors and run for seconds, which is too short for the optimizing
     * compiler or a concurrent collector to pay off.
     *
     * @param own the options of this JVM, which the nodes may inherit through the environment
     */
    private static List<String> jvmOptions(List<String> own) {
        var options =
                new ArrayList<>(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"));
        // A JVM does not start if two collectors are selected.
        if (own.stream().noneMatch(option -> option.matches(".*\\+(Use\\w+GC|AggressiveHeap)"))) {
            options.add("-XX:+UseSerialGC");
        }
        // The default would cause full collections while the classes are loaded.
        options.add("-XX:MetaspaceSize=128m");
        return options;
    }

    private void readOutput() {
        try (var lines =
                new BufferedReader(
                        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            String line;
            while ((line = lines.readLine()) != null) {
                Matcher clients = CLIENTS.matcher(line);
                if (clients.matches()) {
                    clientPort.complete(Integer.parseInt(clients.group(2)));
                }
            }
        } catch (IOException killed) {
            // the pipe of a killed process ends in whatever way
        }
        clientPort.completeExceptionally(new IOException("the node exited before it was ready"));
    }

    private static String tailOf(Path log) throws IOException {
        List<String> lines = Files.exists(log) ? Files.readAllLines(log) : List.of();
        return lines.isEmpty() ? "(empty log)" : lines.get(lines.size() - 1);
    }

    int clientPort() {
        return clientPort.join();
    }

    long pid() {
        return process.pid();
    }

    /** SIGKILL: no shutdown hook, no flush; waits until the process is gone. */
    void kill() {
        process.destroyForcibly().onExit().join();
    }

    @Override
    public void close() {
        kill();
    }
}
