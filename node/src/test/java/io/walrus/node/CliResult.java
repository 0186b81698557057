package io.walrus.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** The result of running the command line in this process, as the main class runs it. */
public record CliResult(int exitCode, String out, String err, boolean tookFastPath) {

    /**
     * Runs one command.
     *
     * @param line the arguments, separated by single spaces; empty for the prompt
     */
    public static CliResult of(String address, String line, String input) {
        return of(address, line, input, new ByteArrayOutputStream());
    }

    /** Likewise, for a test that watches the output while the command runs. */
    public static CliResult of(
            String address, String line, String input, ByteArrayOutputStream out) {
        return of(address, line, input, out, Optional.empty());
    }

    /** Likewise, at a terminal. The prompt saves its history in the directory. */
    public static CliResult atTerminal(String address, String line, String typed, Path dir) {
        return of(
                address,
                line,
                typed,
                new ByteArrayOutputStream(),
                Optional.of(dir.resolve("history")));
    }

    private static CliResult of(
            String address,
            String line,
            String input,
            ByteArrayOutputStream out,
            Optional<Path> terminalHistory) {
        var err = new ByteArrayOutputStream();
        var streams =
                new CliStreams(
                        new ByteArrayInputStream(input.getBytes(UTF_8)),
                        out,
                        new PrintStream(err, true, UTF_8),
                        terminalHistory.isPresent(),
                        false,
                        false,
                        false,
                        UTF_8,
                        terminalHistory.orElse(Path.of("never-written")));
        String[] arguments =
                Stream.of(("--addr " + address + " " + line).strip().split(" ", -1))
                        .toArray(String[]::new);
        OptionalInt fast = WalrusCommandLine.runPlain(streams, arguments);
        int exitCode =
                fast.orElseGet(
                        () ->
                                WalrusCommandLine.run(
                                        streams,
                                        arguments,
                                        () ->
                                                new Object[] {
                                                    WalrusCommandLine.withMemberCommands(
                                                            CommandSpec.create().name("node"))
                                                }));
        return new CliResult(exitCode, out.toString(UTF_8), err.toString(UTF_8), fast.isPresent());
    }

    public CliResult succeeded() {
        assertThat(exitCode).as(err).isZero();
        return this;
    }

    /** Checks the exit code of a failure, and returns its message. */
    public String failedWith(int expected) {
        assertThat(exitCode).as(err).isEqualTo(expected);
        return err;
    }

    /** The lines of a successful run, with a single space between columns. */
    public List<String> rows() {
        return succeeded().out.lines().map(row -> row.strip().replaceAll("[ \t]+", " ")).toList();
    }
}
