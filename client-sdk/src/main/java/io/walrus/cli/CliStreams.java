package io.walrus.cli;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * The standard streams of the command line, and the properties of its terminal.
 *
 * @param in the input of {@code put TOPIC -} and of the prompt
 * @param out receives entries and JSON, byte for byte unless it is a terminal; it may be buffered,
 *     so commands flush it before they wait
 * @param err receives all other messages
 * @param inIsTerminal whether the input is a terminal, in which case the prompt offers line editing
 *     and history
 * @param outShowsBlocks whether the output is a terminal that can show Unicode block characters
 * @param errIsTerminal whether {@code err} is a terminal, in which case commands may show progress
 * @param colour whether help may be coloured
 * @param argumentCharset the charset with which the process decoded its arguments
 * @param historyFile the file in which the prompt saves its history
 * @param defaultAddress the servers that a command without {@code --addr} connects to, or empty for
 *     those of a profile or 127.0.0.1:8080
 * @param environment the environment variables, which supply the other connection settings and
 *     locate the home directory; without them, commands use no profile
 */
public record CliStreams(
        InputStream in,
        OutputStream out,
        PrintStream err,
        boolean inIsTerminal,
        boolean outShowsBlocks,
        boolean errIsTerminal,
        boolean colour,
        Charset argumentCharset,
        Path historyFile,
        String defaultAddress,
        Map<String, String> environment) {

    private static final int OUT_BYTES = 64 << 10;

    /** Unlike {@code System.out}, this reports write errors, so that no entry is lost silently. */
    private static final class ProcessOutput extends BufferedOutputStream {
        private final boolean isTerminal;

        ProcessOutput(boolean isTerminal) {
            super(new FileOutputStream(FileDescriptor.out), OUT_BYTES);
            this.isTerminal = isTerminal;
        }
    }

    /** Creates streams without environment variables. */
    public CliStreams(
            InputStream in,
            OutputStream out,
            PrintStream err,
            boolean inIsTerminal,
            boolean outShowsBlocks,
            boolean errIsTerminal,
            boolean colour,
            Charset argumentCharset,
            Path historyFile,
            String defaultAddress) {
        this(
                in,
                out,
                err,
                inIsTerminal,
                outShowsBlocks,
                errIsTerminal,
                colour,
                argumentCharset,
                historyFile,
                defaultAddress,
                Map.of());
    }

    /** Creates streams without a default address. */
    public CliStreams(
            InputStream in,
            OutputStream out,
            PrintStream err,
            boolean inIsTerminal,
            boolean outShowsBlocks,
            boolean errIsTerminal,
            boolean colour,
            Charset argumentCharset,
            Path historyFile) {
        this(
                in,
                out,
                err,
                inIsTerminal,
                outShowsBlocks,
                errIsTerminal,
                colour,
                argumentCharset,
                historyFile,
                "");
    }

    /**
     * Returns the streams of this process. Setting {@code NO_COLOR} turns colours off, {@code
     * WALRUS_ADDR} is the default address, and the history is saved in {@code ~/.walrus_history}.
     */
    public static CliStreams ofProcess(Map<String, String> environment) {
        boolean outIsTerminal = isTerminal(1);
        boolean errIsTerminal = isTerminal(2);
        boolean isColourRefused = !environment.getOrDefault("NO_COLOR", "").isEmpty();
        return new CliStreams(
                System.in,
                new ProcessOutput(outIsTerminal),
                System.err,
                isTerminal(0) && outIsTerminal,
                outIsTerminal && charsetOfArguments().equals(StandardCharsets.UTF_8),
                errIsTerminal,
                outIsTerminal && errIsTerminal && !isColourRefused,
                charsetOfArguments(),
                Path.of(System.getProperty("user.home"), ".walrus_history"),
                addressIn(environment),
                environment);
    }

    /** Whether the output is a terminal, in which case commands escape control characters. */
    public boolean outIsTerminal() {
        return outShowsBlocks || (out instanceof ProcessOutput own && own.isTerminal);
    }

    /** Returns the same streams with other environment variables, including {@code WALRUS_ADDR}. */
    public CliStreams withEnvironment(Map<String, String> variables) {
        return new CliStreams(
                in,
                out,
                err,
                inIsTerminal,
                outShowsBlocks,
                errIsTerminal,
                colour,
                argumentCharset,
                historyFile,
                addressIn(variables),
                variables);
    }

    /** Leaves out the environment, which may contain secrets. */
    @Override
    public String toString() {
        return "CliStreams[historyFile=%s, defaultAddress=%s]"
                .formatted(historyFile, defaultAddress);
    }

    private static String addressIn(Map<String, String> environment) {
        return environment.getOrDefault("WALRUS_ADDR", "").strip();
    }

    private static Charset charsetOfArguments() {
        String name = System.getProperty("sun.jnu.encoding", "UTF-8");
        return Charset.isSupported(name) ? Charset.forName(name) : StandardCharsets.UTF_8;
    }

    /** Asks Linux about that descriptor; elsewhere Java's console has to answer for all of them. */
    private static boolean isTerminal(int descriptor) {
        try {
            Path link = Path.of("/proc/self/fd", Integer.toString(descriptor));
            String target = Files.readSymbolicLink(link).toString();
            return target.startsWith("/dev/pts/")
                    || target.startsWith("/dev/tty")
                    || target.equals("/dev/console");
        } catch (IOException | UnsupportedOperationException notLinux) {
            return System.console() != null;
        }
    }
}
