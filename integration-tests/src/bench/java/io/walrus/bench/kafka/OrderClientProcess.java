package io.walrus.bench.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.bench.machine.ProcessorTime;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Runs {@link OrderClientMain}, so that a client's processor time is that of a whole JVM. */
final class OrderClientProcess implements AutoCloseable {
    private static final long STEP_SECONDS_MAX = 120;
    private static final long EXIT_SECONDS_MAX = 20;

    private final Path log;
    private final Process process;
    private final Writer requests;
    private final BufferedReader answers;

    /** A baseline's node gets the client of the current build. */
    OrderClientProcess(Brokers brokers, int records, KafkaOptions options) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-Xms512m", "-Xmx512m"));
        command.add("-Dlogback.configurationFile=bench-logback.xml");
        if (brokers.kind == Brokers.Kind.WALRUS) {
            command.addAll(options.clientJvm);
        }
        command.addAll(
                List.of(
                        "-cp",
                        System.getProperty("java.class.path"),
                        OrderClientMain.class.getName(),
                        brokers.kind == Brokers.Kind.KAFKA ? "kafka" : "walrus",
                        brokers.nativeAddress(),
                        Integer.toString(records)));
        log = options.results.resolve(brokers.kind.label() + "-client.log");
        process = new ProcessBuilder(command).redirectError(log.toFile()).start();
        requests = process.outputWriter(UTF_8);
        answers = process.inputReader(UTF_8);
    }

    /** Runs the client's next step, and returns the bytes that it has allocated. */
    long step(String line) throws IOException {
        requests.append(line).append('\n').flush();
        CompletableFuture<Void> timeout =
                CompletableFuture.runAsync(
                        () -> {},
                        CompletableFuture.delayedExecutor(STEP_SECONDS_MAX, TimeUnit.SECONDS));
        var _ = timeout.thenRun(process::destroyForcibly);
        try {
            for (String answer = answers.readLine(); answer != null; answer = answers.readLine()) {
                if (answer.startsWith(OrderClientMain.ANSWER)) {
                    return Long.parseLong(answer.substring(OrderClientMain.ANSWER.length()));
                }
            }
        } finally {
            timeout.cancel(false);
        }
        throw new IOException(
                "the client failed at '%s', or took more than %s s; see %s"
                        .formatted(line, STEP_SECONDS_MAX, log));
    }

    ProcessorTime processorTime() throws IOException {
        return ProcessorTime.of(List.of(process.toHandle()));
    }

    /** Lets the JVM exit normally, because a profiler writes its results then. */
    @Override
    public void close() {
        process.destroy();
        process.onExit().completeOnTimeout(process, EXIT_SECONDS_MAX, TimeUnit.SECONDS).join();
        process.destroyForcibly();
    }
}
