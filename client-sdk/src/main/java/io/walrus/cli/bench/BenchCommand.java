package io.walrus.cli.bench;

import io.walrus.cli.command.Subcommand;
import picocli.CommandLine;

/** {@code walrus bench …}: how fast a server is, and whether it keeps its word meanwhile. */
@CommandLine.Command(
        name = "bench",
        description = "Run a benchmark against a server.",
        subcommands = {BenchPutCommand.class, BenchGetCommand.class})
public final class BenchCommand extends Subcommand.Parent {}
