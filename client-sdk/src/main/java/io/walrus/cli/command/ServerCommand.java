package io.walrus.cli.command;

import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.client.WalrusClientOptions;
import picocli.CommandLine.Mixin;

/** A command that connects to a server, and therefore accepts the connection options. */
public abstract class ServerCommand extends Subcommand {

    /** The help for an argument that {@link WalrusCommand#topicOrPartition} checks. */
    public static final String TOPIC_OR_PARTITION =
            "The name of the topic, or one of its partitions, as in orders@2.";

    @Mixin private ServerOptions server;

    /** Returns the connection of this run, which the root command closes. */
    public final ServerConnection connect() {
        return root().connect(commandLine(), server);
    }

    /** Like {@link #connect}, for a command that changes the node which it reaches. */
    protected final ServerConnection connectToOneNode() {
        return root().connectToOneNode(commandLine(), server);
    }

    /** Returns the options for an additional client of the same servers. */
    protected final WalrusClientOptions clientOptions() {
        return root().clientOptions(commandLine(), server);
    }
}
