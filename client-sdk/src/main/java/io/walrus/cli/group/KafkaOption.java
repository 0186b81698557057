package io.walrus.cli.group;

import io.vertx.core.Future;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.KafkaCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.text.JsonText;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** Decides whether a command is about a work queue or a Kafka group, which may share a name. */
final class KafkaOption {

    @Option(
            names = "--kafka",
            description =
                    "Select the Kafka consumer group, even if the topic has a work queue of the same name.")
    private boolean isGiven;

    boolean isGiven() {
        return isGiven;
    }

    /** Returns the Kafka group, or nothing if the command is about a work queue. */
    Optional<KafkaGroupAdmin> find(
            CommandLine command, ServerConnection connection, GroupName group) {
        if (isGiven) {
            return Optional.of(require(connection, group));
        }
        if (isOnlyKafkaGroup(connection, group, KafkaGroups.NOT_OFFERED)) {
            return Optional.of(new KafkaGroupAdmin(connection, group));
        }
        group.check(command);
        return Optional.empty();
    }

    static KafkaGroupAdmin require(ServerConnection connection, GroupName group) {
        if (!isKafkaGroup(connection, group, Set.of())) {
            throw CliFailure.refused(
                    "ERR NO_GROUP topic %s has no Kafka group %s; 'walrus group list' shows the groups"
                            .formatted(group.topic(), group.name()));
        }
        return new KafkaGroupAdmin(connection, group);
    }

    /**
     * Waits for a request that only a work queue supports, and explains a mix-up of the two kinds.
     */
    static <T> T awaitWorkQueue(ServerConnection connection, GroupName group, Future<T> request) {
        try {
            return ServerConnection.await(request);
        } catch (CliFailure failure) {
            // An error from a Kafka coordinator must not replace the original failure.
            if (failure.exitCode() == ExitCode.REFUSED
                    && isOnlyKafkaGroup(connection, group, Set.of(ErrorCode.values()))) {
                throw CliFailure.refused(
                        "ERR NO_GROUP expected a work queue, but %s is a Kafka consumer group; you can show or move it, or delete it with --kafka"
                                .formatted(group));
            }
            throw failure;
        }
    }

    private static boolean isOnlyKafkaGroup(
            ServerConnection connection, GroupName group, Set<ErrorCode> ignored) {
        return connection.ask(new GroupCommand.Names(group.topic())) instanceof Reply.Json names
                && !JsonText.parseArray(names.text()).contains(group.name())
                && isKafkaGroup(connection, group, ignored);
    }

    private static boolean isKafkaGroup(
            ServerConnection connection, GroupName group, Set<ErrorCode> ignored) {
        Reply reply =
                connection.ask(new KafkaCommand.KafkaReaders(Partition.of(group.topic()).topic()));
        if (reply instanceof Reply.Err err && !ignored.contains(err.code())) {
            throw ServerConnection.refused(err);
        }
        return reply instanceof Reply.Json readers
                && ServerConnection.json(readers).containsKey(group.name());
    }
}
