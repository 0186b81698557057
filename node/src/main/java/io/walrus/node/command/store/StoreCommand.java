package io.walrus.node.command.store;

import io.walrus.cli.command.Subcommand;
import picocli.CommandLine;

/** {@code walrus store}: the commands about the object store of tiered topics. */
@CommandLine.Command(
        name = "store",
        description = "Inspect and manage the object store of tiered topics.",
        subcommands = {StoreListCommand.class, StoreAttachCommand.class, StoreClaimCommand.class})
public final class StoreCommand extends Subcommand.Parent {}
