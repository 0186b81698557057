package io.walrus.cli.topic;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.input.Limits;
import io.walrus.cli.input.ReplicasNumber;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.cli.retention.KeepOptions;
import io.walrus.cli.retention.RetentionChange;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Retention;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus topic create TOPIC…}. */
@CommandLine.Command(
        name = "create",
        description = "Create topics unless they already exist.",
        mixinStandardHelpOptions = true)
final class TopicCreateCommand implements Runnable {

    @ParentCommand private TopicCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(
            arity = "1..*",
            paramLabel = "TOPIC",
            description =
                    "The names of the topics: 1 to 249 characters from A-Z, a-z, 0-9,"
                            + " '.', '_' and '-'. The topics are created one at a time.")
    private List<String> topics;

    @Option(
            names = "--replicas",
            paramLabel = "N",
            description =
                    "Number of replicas per segment, from 1 to 7. Default: the cluster's setting.")
    private String replicas;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            description = "Number of partitions, from 1 to 10000. Default: 1.")
    private Integer partitions;

    @Mixin private KeepOptions keep;
    @Mixin private StorageOptions storage;

    @Override
    public void run() {
        boolean hasRule = keep.check(spec);
        Map<String, String> settings = storage.settings(spec.commandLine());
        int count = partitions == null ? 1 : partitions;
        Limits.check(spec.commandLine(), "--partitions", count, 1, Partition.COUNT_MAX);
        // All names are checked before the first is sent: a typing mistake changes nothing.
        List<Command> commands = new ArrayList<>();
        for (String topic : topics) {
            String name = WalrusCommand.topic(spec.commandLine(), topic);
            commands.add(
                    count == 1
                            ? new Command.Register(name)
                            : new RecordCommand.Partitions(name, count));
            if (replicas != null) {
                commands.add(ReplicasNumber.forTopic(spec.commandLine(), name, replicas));
            }
        }
        ServerConnection connection = group.root().connect(spec.commandLine(), server);
        if (partitions != null) {
            TopicStates.of(connection, topics).forEach(this::checkExisting);
        }
        commands.forEach(connection::call);
        if (hasRule) {
            // A topic may have existed, with entries and with a guard for the unread ones.
            var change = new RetentionChange(group.root(), connection, keep);
            for (String topic : topics) {
                String name = WalrusCommand.topic(spec.commandLine(), topic);
                TopicPartitions created = TopicPartitions.of(connection, name);
                Retention current = RetentionChange.ruleIn(created.state());
                Retention rule = keep.rule(spec.commandLine(), current);
                String result = change.apply(created, Optional.of(rule), rule);
                if (current.unread() && rule.unread()) {
                    group.root().note(result);
                }
            }
        }
        // After the rule, which decides whether a compacted topic also deletes.
        for (String topic : settings.isEmpty() ? List.<String>of() : topics) {
            var change =
                    new ConfigCommand(WalrusCommand.topic(spec.commandLine(), topic), settings);
            storage.apply(group.root(), connection, change, keep.asks(group.root()));
        }
        group.root().note("OK");
    }

    /** More partitions change where keys go, so that must not happen as a side effect. */
    private void checkExisting(String name, JsonObject state) {
        int existing = new TopicPartitions(name, state).count();
        if (existing != partitions) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "%s already exists with %s, so nothing was changed; %s"
                            .formatted(
                                    name,
                                    TopicPartitions.counted(existing),
                                    existing < partitions
                                            ? "add partitions with 'walrus topic partitions %s %d'"
                                                    .formatted(name, partitions)
                                            : "partitions cannot be removed"));
        }
    }
}
