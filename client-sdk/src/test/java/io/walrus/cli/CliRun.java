package io.walrus.cli;

import io.walrus.cli.command.WalrusCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import picocli.CommandLine;

/** One run of the command line in this process: what went in, what came out. */
@SuppressWarnings("missing-explicit-ctor") // A test class is no part of the module's API.
public final class CliRun {

    public final ByteArrayOutputStream outBytes = new ByteArrayOutputStream();
    final ByteArrayOutputStream errBytes = new ByteArrayOutputStream();
    private final List<Object> subcommands = new ArrayList<>();
    private OutputStream out = outBytes;
    private InputStream in = InputStream.nullInputStream();
    private boolean isTerminal;
    private boolean isColoured;
    private Path historyFile = Path.of("never-written");
    private Map<String, String> environment = Map.of();
    private int exitCode;

    public static CliRun of(String... arguments) {
        return new CliRun().run(arguments);
    }

    public CliRun input(String bytesAsLatin1) {
        in = new ByteArrayInputStream(bytesAsLatin1.getBytes(StandardCharsets.ISO_8859_1));
        return this;
    }

    /** Writes elsewhere; {@link #out()} stays empty then. */
    public CliRun output(OutputStream stream) {
        out = stream;
        return this;
    }

    public CliRun input(InputStream stream) {
        in = stream;
        return this;
    }

    public CliRun atTerminal(Path history) {
        isTerminal = true;
        historyFile = history;
        return this;
    }

    public CliRun environment(Map<String, String> variables) {
        environment = variables;
        return this;
    }

    /** Tries the fast path first, as the main class does. */
    public CliRun runAsMain(String... arguments) {
        return run(
                streams ->
                        WalrusCommandLine.runPlain(streams, arguments)
                                .orElseGet(
                                        () ->
                                                WalrusCommandLine.run(
                                                        streams, arguments, subcommands::toArray)));
    }

    CliRun coloured() {
        isColoured = true;
        return this;
    }

    public CliRun with(Object subcommand) {
        subcommands.add(subcommand);
        return this;
    }

    public CliRun run(String... arguments) {
        return run(
                streams -> WalrusCommandLine.run(streams, arguments, () -> subcommands.toArray()));
    }

    /** Builds only the given command, which takes a fraction of the time for all of them. */
    public CliRun runOnly(Object command, String... arguments) {
        return run(streams -> WalrusCommandLine.runOnly(streams, arguments, command));
    }

    /** One plain request; it fails if the whole command line was needed for it. */
    public static CliRun plain(String... arguments) {
        return new CliRun()
                .run(streams -> WalrusCommandLine.runPlain(streams, arguments).orElseThrow());
    }

    private CliRun run(ToIntFunction<CliStreams> commandLine) {
        try (PrintStream err = new PrintStream(errBytes, true, StandardCharsets.UTF_8)) {
            exitCode =
                    commandLine.applyAsInt(
                            new CliStreams(
                                            in,
                                            out,
                                            err,
                                            isTerminal,
                                            false,
                                            false,
                                            isColoured,
                                            StandardCharsets.UTF_8,
                                            historyFile)
                                    .withEnvironment(environment));
        }
        return this;
    }

    /** Streams that carry nothing anywhere. */
    public static CliStreams silentStreams() {
        return streamsTo(new ByteArrayOutputStream());
    }

    /** The same, but for standard output. */
    public static CliStreams streamsTo(ByteArrayOutputStream out) {
        return new CliStreams(
                InputStream.nullInputStream(),
                out,
                new PrintStream(new ByteArrayOutputStream(), true, StandardCharsets.UTF_8),
                false,
                false,
                false,
                false,
                StandardCharsets.UTF_8,
                Path.of("never-written"));
    }

    public int exitCode() {
        return exitCode;
    }

    /** Standard output, one char per byte. */
    public String out() {
        return outBytes.toString(StandardCharsets.ISO_8859_1);
    }

    public String err() {
        return errBytes.toString(StandardCharsets.UTF_8);
    }

    public List<String> errLines() {
        return Arrays.asList(err().split("\n"));
    }

    /** An input that breaks after some bytes. */
    static InputStream breakingAfter(String start) {
        byte[] bytes = start.getBytes(StandardCharsets.ISO_8859_1);
        return new InputStream() {
            private int at;

            @Override
            public int read() throws IOException {
                if (at == bytes.length) {
                    throw new IOException("pulled out");
                }
                return bytes[at++];
            }
        };
    }

    public static CommandLine promptCommands() {
        return WalrusCommandLine.forPrompt(
                new WalrusCommand(silentStreams(), root -> 0), silentStreams());
    }
}
