package io.walrus.cli.output;

import io.walrus.internal.ControlCharacters;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;

/**
 * Turns whatever goes wrong into one clear line on standard error and an exit code; never a stack
 * trace.
 */
public final class FailurePrinter
        implements CommandLine.IParameterExceptionHandler, CommandLine.IExecutionExceptionHandler {

    private static final System.Logger LOGGER = System.getLogger("io.walrus.cli");

    private final boolean isAtPrompt;

    /**
     * @param isAtPrompt whether hints name the prompt's {@code help} instead of {@code --help}
     */
    public FailurePrinter(boolean isAtPrompt) {
        this.isAtPrompt = isAtPrompt;
    }

    @Override
    public int handleParseException(CommandLine.ParameterException failure, String[] arguments) {
        CommandLine command = failure.getCommandLine();
        PrintWriter err = command.getErr();
        String name = command.getCommandSpec().qualifiedName();
        String help = isAtPrompt ? name.replaceFirst("^walrus", "help") : name + " --help";
        err.println(line(name, reason(failure)));
        err.println("Try '" + help + "' for more information.");
        err.flush();
        return ExitCode.USAGE;
    }

    @Override
    public int handleExecutionException(
            Exception failure, CommandLine command, CommandLine.ParseResult parsed) {
        if (failure instanceof CliFailure known) {
            if (known.isReaderGone()) {
                return readerGone(command.getCommandSpec().qualifiedName().equals("walrus get"));
            }
            return print(command, known.getMessage(), known.exitCode());
        }
        LOGGER.log(System.Logger.Level.ERROR, "The command failed unexpectedly", failure);
        return print(
                command,
                "unexpected error (see the log for details): " + failure,
                ExitCode.REFUSED);
    }

    /**
     * {@code | head} ends a command without a message. A script can tell by the code that entries
     * were taken which nobody read.
     */
    public static int readerGone(boolean hasTaken) {
        return hasTaken ? ExitCode.REFUSED : ExitCode.OK;
    }

    private static int print(CommandLine command, String message, int exitCode) {
        command.getErr().println(line(command.getCommandSpec().qualifiedName(), message));
        command.getErr().flush();
        return exitCode;
    }

    /** The line that reports the failure of a command, such as {@code walrus put}. */
    public static String line(String command, String message) {
        return "walrus: "
                + ControlCharacters.escape(
                        FailureWording.withoutTokens(FailureWording.naming(command, message))
                                .replace('\n', ' '));
    }

    private static String reason(CommandLine.ParameterException failure) {
        if (!(failure instanceof CommandLine.UnmatchedArgumentException unmatched)) {
            return failure.getMessage();
        }
        List<String> suggestions = suggestions(unmatched);
        return unmatched(failure.getCommandLine(), unmatched)
                + (suggestions.isEmpty()
                        ? ""
                        : "; did you mean " + String.join(" or ", suggestions) + "?");
    }

    private static List<String> suggestions(CommandLine.UnmatchedArgumentException unmatched) {
        String came = unmatched.getUnmatched().get(0);
        List<String> options =
                came.startsWith("-")
                        ? OptionGuesses.of(came, unmatched.getCommandLine().getCommandSpec())
                        : List.of();
        if (!options.isEmpty()) {
            return options;
        }
        // The verbs of the protocol are in capitals.
        String lowerCase = came.toLowerCase(Locale.ROOT);
        if (!lowerCase.equals(came)
                && unmatched.getCommandLine().getSubcommands().containsKey(lowerCase)) {
            return List.of(lowerCase);
        }
        // What begins otherwise is seldom what was meant.
        int sameChars = came.startsWith("--") ? Math.min(came.length(), "--abc".length()) : 1;
        return unmatched.getSuggestions().stream()
                .filter(one -> one.regionMatches(0, came, 0, sameChars))
                .toList();
    }

    private static String unmatched(
            CommandLine command, CommandLine.UnmatchedArgumentException unmatched) {
        List<String> words = unmatched.getUnmatched();
        for (String word : words) {
            // Picocli's message would repeat the password.
            if (word.matches("(?s)--[a-z-]*password(=.*)?")) {
                return "Unknown option: '" + word.split("=", 2)[0] + "'";
            }
        }
        if (words.stream().anyMatch(word -> word.startsWith("-"))) {
            return unmatched.getMessage();
        }
        if (!command.getSubcommands().isEmpty()) {
            return "unknown command '" + words.get(0) + "'";
        }
        return "too many arguments for '%s': %s%s"
                .formatted(
                        command.getCommandSpec().qualifiedName().replaceFirst("^walrus ", ""),
                        String.join(" ", words),
                        instead(command.getCommandSpec().qualifiedName(), words));
    }

    /** A hint for common causes of superfluous arguments. */
    private static String instead(String command, List<String> words) {
        if (words.get(0).matches("[0-9]{1,2}:[0-9]{2}.*|ago")) {
            return "; put quotes around a time that contains spaces: '2026-03-01 12:30'";
        }
        if (command.equals("walrus put")) {
            return "; put quotes around an entry that contains spaces: put TOPIC 'two words'";
        }
        return command.equals("walrus node drain") || command.equals("walrus node leave")
                ? "; select the node with --addr HOST:PORT"
                : "";
    }
}
