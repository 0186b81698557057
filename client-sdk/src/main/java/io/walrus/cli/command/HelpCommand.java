package io.walrus.cli.command;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code walrus help COMMAND...}. Unlike picocli's own, it follows nested commands. */
@CommandLine.Command(
        name = "help",
        description = "Show the help for a command, as in 'walrus help group take'.")
public final class HelpCommand implements Runnable {

    @SuppressWarnings("NullAway.Init") // Set by picocli.
    @Spec
    private CommandSpec spec;

    @SuppressWarnings("UnusedVariable") // Read by picocli.
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    private boolean isHelpRequested;

    @Parameters(paramLabel = "COMMAND", description = "The command, followed by any subcommands.")
    private final List<String> names = new ArrayList<>();

    @Override
    public void run() {
        CommandLine command = spec.root().commandLine();
        for (String name : names) {
            CommandLine subcommand = command.getSubcommands().get(name);
            if (subcommand == null) {
                throw new CommandLine.ParameterException(
                        command,
                        "'%s' has no subcommand '%s'"
                                .formatted(command.getCommandSpec().qualifiedName(), name));
            }
            command = subcommand;
        }
        command.usage(spec.commandLine().getOut(), command.getColorScheme());
    }
}
