package io.walrus.cli.command;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command at any depth below {@code walrus}. */
@CommandLine.Command(mixinStandardHelpOptions = true)
public abstract class Subcommand {

    /** A command that requires one of its own subcommands, such as {@code walrus topic}. */
    public abstract static class Parent extends Subcommand implements Runnable {
        @Override
        public final void run() {
            String names = String.join(", ", spec().subcommands().keySet());
            throw usageError(spec().name() + " requires a subcommand: " + names);
        }
    }

    @Spec private CommandSpec spec;

    public final CommandSpec spec() {
        return spec;
    }

    public final CommandLine commandLine() {
        return spec.commandLine();
    }

    public final WalrusCommand root() {
        return WalrusCommand.rootOf(spec);
    }

    /** Returns the exception for an invalid command line, which leads to exit code 2. */
    public final CommandLine.ParameterException usageError(String message) {
        return new CommandLine.ParameterException(commandLine(), message);
    }
}
