package io.walrus.cli.retention;

import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.Preview;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.protocol.Command;
import io.walrus.protocol.Retention;
import io.walrus.report.TopicState;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus topic retention TOPIC}. */
@CommandLine.Command(
        name = "retention",
        description = {
            "Show or set a topic's retention rule.",
            "Entries beyond the limits are permanently removed, one whole segment at a time."
        })
public final class TopicRetentionCommand extends ServerCommand implements Runnable {

    @Mixin private ChangeOptions review;
    @Mixin private KeepOptions keep;

    @Parameters(paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Option(
            names = "--as-cluster",
            description =
                    "Use the cluster's rule, as set by 'walrus cluster retention'. A compacted topic gets no limits instead.")
    private boolean asCluster;

    @Override
    public void run() {
        WalrusCommand root = root();
        String name = WalrusCommand.topic(commandLine(), topic);
        boolean isGiven = keep.check(spec());
        if (asCluster && isGiven) {
            throw usageError("--as-cluster cannot be combined with the --keep options");
        }
        ServerConnection connection = connect();
        TopicPartitions partitions = TopicPartitions.of(connection, name);
        if (isGiven) {
            set(
                    root,
                    connection,
                    partitions,
                    Optional.of(keep.rule(commandLine(), connection, partitions)));
        } else if (asCluster) {
            set(root, connection, partitions, asCluster(root, connection, partitions));
        } else if (review.isDryRun()) {
            set(
                    root,
                    connection,
                    partitions,
                    Optional.of(RetentionText.ruleIn(partitions.state().retention())));
        } else {
            show(root, name, partitions.state());
        }
    }

    private void set(
            WalrusCommand root,
            ServerConnection connection,
            TopicPartitions partitions,
            Optional<Retention> own) {
        var change = new Command.Keep(partitions.name(), own);
        Preview preview = Preview.of(connection, change);
        Retention rule =
                !preview.report().retention().isEmpty()
                                || (own.isEmpty() && partitions.state().isCompacted())
                        ? RetentionText.ruleIn(preview.report().retention())
                        : own.orElseGet(() -> RetentionText.clusterRule(connection));
        if (review.allows(root, preview)) {
            connection.call(change);
            boolean isOwn = own.isPresent() || partitions.state().isCompacted();
            root.note("OK: " + RetentionText.result(preview, rule, isOwn, partitions.count()));
        }
    }

    /** A node of version 0.3.0 would apply the cluster's limits to a compacted topic. */
    private static Optional<Retention> asCluster(
            WalrusCommand root, ServerConnection connection, TopicPartitions topic) {
        if (!topic.state().isCompacted()) {
            return Optional.empty();
        }
        root.note(
                "note: %s is compacted, so the cluster's limits do not apply to it"
                        .formatted(topic.name()));
        if (Preview.isSupported(connection, topic.name())) {
            return Optional.empty();
        }
        Retention current = RetentionText.ruleIn(topic.state().retention());
        return Optional.of(current.equals(KeepOptions.UNREAD) ? current : Retention.EVERYTHING);
    }

    private static void show(WalrusCommand root, String name, TopicState state) {
        String by = state.retentionOf();
        root.writeLine(
                "%s keeps %s (%s)"
                        .formatted(
                                name,
                                RetentionText.kept(
                                        RetentionText.ruleIn(state.retention()),
                                        new TopicPartitions(name, state).count()),
                                by.equals("topic") ? "its own rule" : "the cluster's rule"));
    }
}
