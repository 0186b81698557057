package io.walrus.cli.group;

import io.walrus.cli.command.PartitionOption;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.input.Limits;
import io.walrus.client.TopicGroup;
import io.walrus.protocol.GroupCommand;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/** The topic and the group that a command is about. */
final class GroupName {

    @Parameters(index = "0", paramLabel = "TOPIC", description = ServerCommand.TOPIC_OR_PARTITION)
    private String topic;

    @Parameters(index = "1", paramLabel = "GROUP", description = "The name of the group.")
    private String name;

    String topic() {
        return topic;
    }

    String name() {
        return name;
    }

    /** Narrows the topic to the partition that the option selects, if it is given. */
    GroupName select(CommandLine command, PartitionOption partition) {
        topic = partition.select(command, topic);
        return this;
    }

    /** Leaves out the name, because a Kafka group can have any. */
    void checkTopic(CommandLine command) {
        topic = WalrusCommand.topicOrPartition(command, topic);
    }

    /** Checks both before anything is sent. */
    GroupName check(CommandLine command) {
        checkTopic(command);
        Limits.checked(command, "GROUP: ", () -> new GroupCommand.State(topic, name));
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
