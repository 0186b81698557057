package io.walrus.cli.command;

import io.walrus.cli.CliStreams;
import io.walrus.cli.output.CliFailure;
import io.walrus.internal.ControlCharacters;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * The option {@code --yes}, and the question that a destructive command asks without it. An {@code
 * effect} completes a sentence that starts with "This".
 *
 * <p>A script inherits the terminal from which it is started. A command that any release ran
 * without a question must therefore use {@link #askAtPrompt}.
 */
public final class Confirmation {
    private static final int ANSWER_CHARS_MAX = 100;

    @Option(names = "--yes", description = "Confirm the change, so that the command never asks.")
    private boolean isGiven;

    /** Whether {@link #require} will ask a person. */
    public boolean asks(WalrusCommand root) {
        return !isGiven && root.streams().inIsTerminal();
    }

    /** Fails unless a person agrees, or the command has {@code --yes}. */
    public void require(CommandSpec command, String effect) {
        requireOfScript(command, effect);
        ask(WalrusCommand.rootOf(command), List.of("This " + effect + "."));
    }

    /** Stops a script without {@code --yes} early, if a person is to be asked later. */
    public void requireOfScript(CommandSpec command, String effect) {
        if (!isGiven && !asks(WalrusCommand.rootOf(command))) {
            boolean hasDryRun = command.findOption("--dry-run") != null;
            throw new ParameterException(
                    command.commandLine(),
                    "this %s. Nothing was changed; add --yes to confirm%s"
                            .formatted(effect, hasDryRun ? ", or --dry-run for a preview" : ""));
        }
    }

    /** Fails if a person declines at Walrus's own prompt. It does not ask anywhere else. */
    public void askAtPrompt(WalrusCommand root, String effect) {
        if (root.isAtPrompt()) {
            ask(root, List.of("This " + effect + "."));
        }
    }

    void ask(WalrusCommand root, List<String> sentences) {
        if (!asks(root)) {
            return;
        }
        CliStreams streams = root.streams();
        sentences.forEach(line -> streams.err().println(ControlCharacters.escape(line)));
        streams.err().print("Continue? [y/N] ");
        streams.err().flush();
        if (!Set.of("y", "yes").contains(readLine(streams.in()).strip().toLowerCase(Locale.ROOT))) {
            throw CliFailure.refused("nothing was changed");
        }
    }

    /** Unbuffered, so that the answer to a later question stays in the stream. */
    private static String readLine(InputStream in) {
        var line = new StringBuilder();
        try {
            int next;
            while (line.length() < ANSWER_CHARS_MAX && (next = in.read()) >= 0 && next != '\n') {
                line.append((char) next);
            }
        } catch (IOException failed) {
            throw CliFailure.refused(
                    "cannot read the answer (" + failed.getMessage() + "); use --yes to confirm");
        }
        return line.toString();
    }
}
