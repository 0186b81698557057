package io.walrus.cli.retention;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.protocol.Command;
import io.walrus.protocol.Retention;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code walrus topic retention TOPIC}. */
@CommandLine.Command(
        name = "retention",
        description = {
            "Show or set a topic's retention rule.",
            "Entries beyond the limits are permanently removed, one whole segment at a time."
        },
        mixinStandardHelpOptions = true)
public final class TopicRetentionCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;
    @Mixin private KeepOptions keep;

    @Parameters(paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Option(
            names = "--as-cluster",
            description = "Use the cluster's rule, as set by 'walrus cluster retention'.")
    private boolean asCluster;

    @Option(
            names = "--dry-run",
            description = "Show what would be removed now, without changing anything.")
    private boolean isTrial;

    @Override
    public void run() {
        WalrusCommand root = WalrusCommand.rootOf(spec);
        String name = WalrusCommand.topic(spec.commandLine(), topic);
        boolean isGiven = keep.check(spec);
        if (asCluster && isGiven) {
            throw new ParameterException(
                    spec.commandLine(), "--as-cluster cannot be combined with the --keep options");
        }
        var change = new RetentionChange(root, root.connect(spec.commandLine(), server), keep);
        JsonObject state = change.ask(new Command.State(name));
        Retention current = RetentionChange.ruleIn(state);
        if (!isGiven && !asCluster && !isTrial) {
            show(root, name, state);
            return;
        }
        Optional<Retention> own =
                asCluster
                        ? Optional.empty()
                        : Optional.of(isGiven ? keep.rule(spec.commandLine(), current) : current);
        if (isTrial) {
            root.writeLine(
                    "would remove "
                            + RetentionText.excess(change.ask(new Command.Excess(name, own))));
            return;
        }
        Retention rule = own.orElseGet(change::clusterRule);
        if (asCluster && current.unread() && !rule.unread() && !rule.equals(Retention.EVERYTHING)) {
            root.note(
                    "warning: the cluster's rule has no --keep-unread, so unread entries of "
                            + name
                            + " will no longer be protected");
        }
        root.note("OK: " + change.apply(new TopicPartitions(name, state), own, rule));
    }

    private static void show(WalrusCommand root, String name, JsonObject state) {
        String by = state.getString("retention_of", "cluster");
        root.writeLine(
                "%s keeps %s (%s)"
                        .formatted(
                                name,
                                RetentionText.kept(
                                        RetentionChange.ruleIn(state),
                                        new TopicPartitions(name, state).count()),
                                by.equals("topic") ? "its own rule" : "the cluster's rule"));
    }
}
