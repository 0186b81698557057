package io.walrus.it.released;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.condition.OS;

/**
 * A finished {@code walrus …} of the jar under test, started by the script beside it.
 *
 * @param out standard output
 * @param err standard error
 */
record JarCommand(int exitCode, String out, String err) {

    private static final Path BUILT =
            Path.of(System.getProperty("walrus.root", "..")).resolve("node/target");
    private static final long SECONDS_MAX = 60;

    static JarCommand run(List<String> args) throws IOException {
        return run(Map.of(), "", args);
    }

    static JarCommand run(Map<String, String> environment, String input, List<String> args)
            throws IOException {
        Path dir = Files.createTempDirectory("walrus-command-");
        Path in = Files.writeString(dir.resolve("in"), input);
        Path out = dir.resolve("out");
        Path err = dir.resolve("err");
        try {
            var words = new ArrayList<String>();
            assumeFalse(OS.WINDOWS.isCurrentOs(), "the launcher needs a POSIX shell");
            words.add(BUILT.resolve("walrus").toAbsolutePath().normalize().toString());
            words.addAll(args);
            var command =
                    new ProcessBuilder(words)
                            .redirectInput(in.toFile())
                            .redirectOutput(out.toFile())
                            .redirectError(err.toFile());
            command.environment().keySet().removeIf(name -> name.startsWith("WALRUS_"));
            // Its archive of classes belongs to the build, not to the home of who builds.
            command.environment()
                    .put("XDG_CACHE_HOME", BUILT.resolve("cache").toAbsolutePath().toString());
            command.environment().put("JAVA_HOME", System.getProperty("java.home"));
            command.environment().putAll(environment);
            int exitCode = exitCode(command.start(), args);
            return new JarCommand(exitCode, Files.readString(out), Files.readString(err));
        } finally {
            for (Path file : List.of(in, out, err, dir)) {
                Files.deleteIfExists(file);
            }
        }
    }

    private static int exitCode(Process process, List<String> args) {
        try {
            if (process.waitFor(SECONDS_MAX, TimeUnit.SECONDS)) {
                return process.exitValue();
            }
            throw new IllegalStateException(args + ": no end within " + SECONDS_MAX + " s");
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(interrupted);
        } finally {
            process.destroyForcibly();
        }
    }
}
