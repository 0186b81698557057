package io.walrus.it.process;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The runnable jar, or one of another version, run the way a user runs it. */
public final class WalrusJar {

    /** A busy machine needs a minute to start a few nodes. */
    private static final long SECONDS_MAX = 180;

    private WalrusJar() {}

    /** The jar that this build has made. */
    public static Path path() {
        Path jar = Path.of(System.getProperty("walrus.root", ".."), "node/target/walrus.jar");
        if (!Files.exists(jar)) {
            throw new IllegalStateException(
                    "expected the runnable jar at "
                            + jar
                            + "; run mvn verify, which builds it first");
        }
        return jar.toAbsolutePath().normalize();
    }

    static List<String> commandLine(List<String> args) {
        return commandLine(path(), args);
    }

    static List<String> commandLine(Path jar, List<String> args) {
        return commandLine(jar, ClassArchive.options(jar), args);
    }

    static List<String> commandLine(Path jar, List<String> options, List<String> args) {
        List<String> command = java(options);
        command.add("-jar");
        command.add(jar.toString());
        command.addAll(args);
        return Collections.unmodifiableList(command);
    }

    /** Returns the start of a JVM's command line, for the caller to complete. */
    static List<String> java(List<String> options) {
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-Xmx256m");
        command.add(compilerOption());
        command.add("-XX:ActiveProcessorCount=" + Runtime.getRuntime().availableProcessors());
        command.addAll(options);
        return command;
    }

    private static String compilerOption() {
        return System.getProperty("walrus.compiler", "-XX:TieredStopAtLevel=1");
    }

    /** Returns an environment that passes our JVM options on to the JVMs that a command starts. */
    static Map<String, String> childJvmEnvironment() {
        var options = new StringBuilder(compilerOption());
        ClassArchive.options(path()).forEach(option -> options.append(" \"" + option + '"'));
        return Map.of("JDK_JAVA_OPTIONS", options.toString());
    }

    /** What a finished command left: its exit code and its two streams. */
    public record Result(int exitCode, byte[] outBytes, String err) {
        public String out() {
            return new String(outBytes, StandardCharsets.UTF_8);
        }
    }

    static Result run(String... args) {
        return run(new byte[0], Map.of(), args);
    }

    static Result run(byte[] stdin, Map<String, String> environment, String... args) {
        return await(start(environment, args), stdin);
    }

    /** A command that needs no input. */
    public static Result run(Path jar, String... args) {
        return await(start(jar, Map.of(), args), new byte[0]);
    }

    static Process start(Map<String, String> environment, String... args) {
        return start(path(), environment, args);
    }

    public static Process start(Path jar, Map<String, String> environment, String... args) {
        try {
            var builder = new ProcessBuilder(commandLine(jar, List.of(args)));
            builder.environment().keySet().removeIf(name -> name.startsWith("WALRUS_"));
            builder.environment().put("WALRUS_WARM_UP", "0");
            builder.environment().putAll(environment);
            return builder.start();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** Gives it the input, and waits for its end. */
    public static Result await(Process process, byte[] stdin) {
        try {
            var out = readAll(process.getInputStream());
            var err = readAll(process.getErrorStream());
            try (OutputStream in = process.getOutputStream()) {
                in.write(stdin);
            } catch (IOException closedEarly) {
                // a command may end without reading all of its input
            }
            if (!process.waitFor(SECONDS_MAX, TimeUnit.SECONDS)) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
                throw new IllegalStateException(
                        "the command did not end within "
                                + SECONDS_MAX
                                + " s; it said: "
                                + text(err.join()));
            }
            return new Result(process.exitValue(), out.join(), text(err.join()));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(interrupted);
        }
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private static CompletableFuture<byte[]> readAll(InputStream stream) {
        return CompletableFuture.supplyAsync(
                () -> {
                    var all = new ByteArrayOutputStream();
                    try {
                        stream.transferTo(all);
                    } catch (IOException ended) {
                        // a killed process ends its streams in whatever way
                    }
                    return all.toByteArray();
                },
                task -> {
                    var thread = new Thread(task, "process-output");
                    thread.setDaemon(true);
                    thread.start();
                });
    }
}
