package io.walrus.cli.repl;

import io.walrus.cli.CliStreams;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.input.LineSource;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.cli.output.FailurePrinter;
import io.walrus.protocol.TopicName;
import io.walrus.text.Utf8Input;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import picocli.CommandLine;

/**
 * The prompt: one command a line, with history and completion for a person, plain lines from a
 * pipe.
 *
 * <p>A person's mistakes end nothing. From a pipe every line is tried, the exit code is that of the
 * first that failed, and a server that cannot be reached ends it.
 */
public final class Repl {

    private static final String HELP =
            """
            register TOPIC              Create a topic.
            put TOPIC [OPTION...] DATA  Append the rest of the line, without enclosing quotes.
                                        Options: --record-key, --header, --delay and more.
            get TOPIC [-n N] [-f]       Consume the next entries.
            tail TOPIC [-n N] [-f]      Show the last entries without consuming them.
            fetch TOPIC --offset N      Show the entry at a topic offset.
            table TOPIC [KEY] [-f]      Show the latest value of each key.
            topic list                  List the topics.
            topic create TOPIC          Create a topic. See also: topic partitions, trim, delete.
            topic describe TOPIC        Show a topic's segments and leaders as a table.
            state TOPIC                 Show a topic's segments and leaders as JSON.
            cursor list TOPIC           List the named cursors. See also: cursor commit.
            group list TOPIC            List the groups. See also: group create, take, redrive.
            cluster nodes               List the nodes. See also: cluster info, health, leases.
            stat [TOPIC...]             Show the append rate once per second.
            metrics                     Show the cluster's state as JSON.
            help [COMMAND]              Show this list, or the options of a command.
            exit                        Quit. Ctrl-D also quits.""";

    private final WalrusCommand root;
    private final CliStreams streams;
    private final CommandLine commands;
    private final LiveTopics topics;

    public Repl(WalrusCommand root, CommandLine commands) {
        this.root = root;
        this.streams = root.streams();
        this.commands = commands;
        this.topics = new LiveTopics(root.connection().client());
    }

    public int run() {
        try {
            return streams.inIsTerminal() ? converse() : obey();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private int converse() throws IOException {
        try (ReplTerminal terminal =
                ReplTerminal.open(streams, new ReplCompletion(commands, topics::now))) {
            // Or the first Tab would find nothing: the connection is not made yet.
            topics.ask();
            terminal.onInterrupt(Thread.currentThread()::interrupt);
            root.note("Type 'help' to list the commands, or 'exit' to quit.");
            for (String line = terminal.readLine(); line != null; line = terminal.readLine()) {
                if (ReplLine.parse(line).isExit()) {
                    break;
                }
                execute(line, StandardCharsets.UTF_8);
                // Ctrl-C ends a command that runs, and nothing after it.
                Thread.interrupted();
            }
        }
        return ExitCode.OK;
    }

    private int obey() throws IOException {
        LineSource lines = new LineSource(Utf8Input.of(streams.in()));
        int exitCode = ExitCode.OK;
        for (byte[] bytes = lines.next(); bytes != null; bytes = lines.next()) {
            // One char per byte, so that data passes as it is.
            String line = new String(bytes, StandardCharsets.ISO_8859_1);
            if (ReplLine.parse(line).isExit()) {
                break;
            }
            int lineCode = execute(line, StandardCharsets.ISO_8859_1);
            exitCode = exitCode == ExitCode.OK ? lineCode : exitCode;
            if (lineCode == ExitCode.UNREACHABLE) {
                break;
            }
        }
        return exitCode;
    }

    private int execute(String text, Charset charset) {
        ReplLine line = ReplLine.parse(text);
        if (line.isBlank()) {
            return ExitCode.OK;
        }
        if (line.isHelp()) {
            root.note(HELP);
            return ExitCode.OK;
        }
        List<String> words = line.words();
        if (words.size() > 1 && TopicName.isLegal(words.get(1))) {
            topics.add(words.get(1));
        }
        return line.isPut() ? put(line, charset) : commands.execute(words.toArray(String[]::new));
    }

    /** Not by way of the arguments: the rest of the line is data, dashes, spaces and all. */
    private int put(ReplLine line, Charset charset) {
        CommandLine command = commands.getSubcommands().get("put");
        try {
            ReplPut put = ReplPut.of(line);
            put.run(root, charset);
            put.optionInData(command.getCommandSpec().optionsMap().keySet())
                    .ifPresent(
                            option ->
                                    root.note(
                                            "walrus: warning: %s was stored as part of the entry. At the prompt, put accepts only the options for keys, headers, times, nulls and partitions, before the data. Quote the data if this was intended."
                                                    .formatted(option)));
            if (put.hasUnclosedQuote()) {
                root.note(
                        "walrus: warning: the data starts with a quote that is not closed, so the quote was stored as part of the entry. Only a pair of quotes around all the data is removed.");
            }
            return ExitCode.OK;
        } catch (CliFailure failure) {
            root.note(FailurePrinter.line("put", failure.getMessage()));
            return failure.exitCode();
        } catch (CommandLine.ParameterException | IllegalArgumentException illegal) {
            root.note(FailurePrinter.line("put", String.valueOf(illegal.getMessage())));
            return ExitCode.USAGE;
        }
    }
}
