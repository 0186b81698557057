package io.walrus.cli.cluster;

import io.walrus.cli.transfer.SetAsideCommand;
import java.util.List;

/** The subcommands of {@code walrus node} that need only a client. */
public final class MemberCommands {
    /** Their annotations can be read without building the commands, which takes long. */
    public static final List<Class<?>> TYPES =
            List.of(
                    NodeDrainCommand.class,
                    NodeLeaveCommand.class,
                    NodeRemoveCommand.class,
                    SetAsideCommand.class);

    private MemberCommands() {}
}
