package io.walrus.it.process;

import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.OS;

/** A node as a process of its own, started from the runnable jar. */
@Tag("slow")
public final class NodeUnderTest implements AutoCloseable {

    private static final Pattern CLIENTS = Pattern.compile("\\s+clients\\s+\\S+:(\\d+)");
    private static final Pattern RAFT = Pattern.compile("\\s+raft\\s+\\S+:(\\d+)\\s.*");
    private static final Pattern KAFKA = Pattern.compile("\\s+kafka\\s+\\S+:(\\d+)");
    private static final Pattern READY_END = Pattern.compile("\\s+stop it with .*");
    private static final long SECONDS_MAX = 60;
    private static final long DUMP_NANOS_MAX = 10_000_000_000L;
    private static final String DUMP_END = "JNI global ref";

    private final Process process;
    private final List<String> said = Collections.synchronizedList(new ArrayList<>());
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Void> silent = new CompletableFuture<>();

    private NodeUnderTest(Process process) {
        this.process = process;
        var reader = new Thread(this::listen, "node-output");
        reader.setDaemon(true);
        reader.start();
    }

    /** Starts a node on free ports and waits until it is ready. */
    static NodeUnderTest start(Path dataDir, String... more) {
        return start(dataDir, Map.of(), more);
    }

    static NodeUnderTest start(Path dataDir, Map<String, String> environment, String... more) {
        NodeUnderTest node = startWithoutWaiting(dataDir, environment, more);
        node.awaitReady();
        return node;
    }

    /**
     * Starts a node on a directory that has been used before, for a cluster that needs more than
     * one of its members to become ready.
     */
    static NodeUnderTest startWithoutWaiting(
            Path dataDir, Map<String, String> environment, String... more) {
        var args = new ArrayList<String>();
        args.addAll(
                List.of(
                        "node",
                        "--data-dir",
                        dataDir.toString(),
                        "--client-port",
                        "0",
                        "--raft-port",
                        "0"));
        args.addAll(List.of(more));
        return new NodeUnderTest(startQuietly(environment, args));
    }

    /** Starts a node with exactly these flags behind {@code node}, and does not wait. */
    public static NodeUnderTest launch(Map<String, String> environment, List<String> flags) {
        return launch(WalrusJar.path(), environment, flags);
    }

    /** The same with the jar of another version. */
    public static NodeUnderTest launch(
            Path jar, Map<String, String> environment, List<String> flags) {
        var args = new ArrayList<String>(List.of("node"));
        args.addAll(flags);
        return new NodeUnderTest(startQuietly(jar, environment, args));
    }

    /** A node that was started in another way, with its error stream in its output. */
    static NodeUnderTest of(Process process) {
        return new NodeUnderTest(process);
    }

    private static Process startQuietly(Map<String, String> environment, List<String> args) {
        return startQuietly(WalrusJar.path(), environment, args);
    }

    private static Process startQuietly(
            Path jar, Map<String, String> environment, List<String> args) {
        try {
            var builder =
                    new ProcessBuilder(WalrusJar.commandLine(jar, args)).redirectErrorStream(true);
            builder.environment().keySet().removeIf(name -> name.startsWith("WALRUS_"));
            builder.environment().put("WALRUS_WARM_UP", "0");
            builder.environment().putAll(environment);
            return builder.start();
        } catch (IOException failed) {
            throw new IllegalStateException(failed);
        }
    }

    private void listen() {
        try (var lines =
                new BufferedReader(
                        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            String line;
            while ((line = lines.readLine()) != null) {
                said.add(line);
                if (READY_END.matcher(line).matches()) {
                    ready.complete(null);
                }
            }
        } catch (IOException killed) {
            // the pipe of a killed process ends in whatever way
        }
        ready.completeExceptionally(new IllegalStateException("the node ended; it said: " + said));
        silent.complete(null);
    }

    public void awaitReady() {
        try {
            ready.get(SECONDS_MAX, TimeUnit.SECONDS);
        } catch (Exception notReady) {
            process.destroyForcibly();
            throw new IllegalStateException(
                    "the node did not get ready; it said: " + said, notReady);
        }
    }

    /** Waits until the node is ready or has ended, and returns whether it is ready. */
    public boolean comesUp() {
        return ready.handle((done, ended) -> ended == null)
                .orTimeout(SECONDS_MAX, TimeUnit.SECONDS)
                .join();
    }

    /** Every line that the process has printed. */
    public List<String> said() {
        synchronized (said) {
            return List.copyOf(said);
        }
    }

    public int clientPort() {
        return portOf(CLIENTS);
    }

    public int raftPort() {
        return portOf(RAFT);
    }

    public int kafkaPort() {
        return portOf(KAFKA);
    }

    private int portOf(Pattern line) {
        for (String text : said()) {
            Matcher found = line.matcher(text);
            if (found.matches()) {
                return Integer.parseInt(found.group(1));
            }
        }
        throw new IllegalStateException("no line tells the port: " + said());
    }

    String address() {
        return "127.0.0.1:" + clientPort();
    }

    public long pid() {
        return process.pid();
    }

    /** SIGKILL, and waits until the process is gone. */
    public void kill() {
        process.destroyForcibly().onExit().join();
    }

    /** SIGTERM, and waits; returns the exit code. */
    public int terminate() {
        process.toHandle().destroy();
        silent.orTimeout(SECONDS_MAX, TimeUnit.SECONDS).join();
        return process.onExit().orTimeout(SECONDS_MAX, TimeUnit.SECONDS).join().exitValue();
    }

    /** Waits until the process has ended by itself. */
    void awaitEnd() {
        awaitExit();
    }

    /** Waits until the process has ended by itself; returns the exit code. */
    public int awaitExit() {
        silent.orTimeout(SECONDS_MAX, TimeUnit.SECONDS).join();
        return process.onExit().orTimeout(SECONDS_MAX, TimeUnit.SECONDS).join().exitValue();
    }

    /** What its threads do goes to its output; waits until it is there, if the node still can. */
    public void dumpThreads() throws IOException {
        if (!isAlive() || OS.WINDOWS.isCurrentOs()) {
            return;
        }
        new ProcessBuilder("kill", "-QUIT", Long.toString(pid())).start();
        long endNanos = System.nanoTime() + DUMP_NANOS_MAX;
        await().dontCatchUncaughtExceptions()
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(10))
                .forever()
                .until(() -> !isAlive() || hasDumped() || System.nanoTime() - endNanos >= 0);
    }

    private boolean hasDumped() {
        return said().stream().anyMatch(line -> line.startsWith(DUMP_END));
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    @Override
    public void close() {
        kill();
    }
}
