package io.walrus.node.command;

import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Generates the manual's table of commands from their help. */
class CommandsTableTest {

    @Test
    void manualListsEveryCommand() throws IOException {
        CliStreams streams = CliStreams.ofProcess(Map.of());
        Object[] nodeCommands =
                NodeCommands.all(
                        Map.of(), streams, streams.err(), streams.err(), (failure, options) -> "");
        CommandLine walrus = WalrusCommandLine.create(streams, nodeCommands);

        ManualPage.at("node/docs/reference/command-line.md")
                .checkTable(
                        "commands",
                        List.of("Command and subcommands", "Purpose"),
                        subcommands(walrus).map(CommandsTableTest::row));
    }

    private static List<String> row(CommandLine command) {
        String below = ManualPage.code(subcommands(command).map(CommandLine::getCommandName));
        return List.of(
                "**`" + command.getCommandName() + "`**" + (below.isEmpty() ? "" : ": " + below),
                command.getCommandSpec().usageMessage().description()[0]);
    }

    /** An alias maps to the same command, which is listed once. */
    private static Stream<CommandLine> subcommands(CommandLine parent) {
        return parent.getSubcommands().values().stream().distinct();
    }
}
