package io.walrus.cli;

import io.walrus.client.TopicGroup;
import io.walrus.protocol.GroupCommand;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/** The topic and the group that a command is about. */
final class GroupName {

    @Parameters(index = "0", paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Parameters(index = "1", paramLabel = "GROUP", description = "The name of the group.")
    private String name;

    String topic() {
        return topic;
    }

    String name() {
        return name;
    }

    /** Checks both before anything is sent. */
    GroupName check(CommandLine command) {
        WalrusCommand.topic(command, topic);
        try {
            new GroupCommand.State(topic, name);
        } catch (IllegalArgumentException illegal) {
            throw new CommandLine.ParameterException(command, "GROUP: " + illegal.getMessage());
        }
        return this;
    }

    TopicGroup in(ServerConnection connection) {
        return connection.client().group(topic, name);
    }

    @Override
    public String toString() {
        return "group " + name + " of " + topic;
    }
}
