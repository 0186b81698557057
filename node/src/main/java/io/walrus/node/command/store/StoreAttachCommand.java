package io.walrus.node.command.store;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.RetentionRule;
import io.walrus.node.command.store.StoreContents.History;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.text.ByteSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus store attach LOCATION}: adds another cluster's uploaded history to this one. */
@CommandLine.Command(
        name = "attach",
        description =
                "Add topics from an object store to a cluster, without copying their entries.",
        footer = {
            "",
            "The topics keep their offsets and settings, have retention turned off, and accept appends. They have no cursors or groups. Every node must be able to read the location, and none writes to it.",
            "",
            "If the original cluster still runs, its retention, trims and deletions also remove the attached history.",
            "",
            "A token needs the admin right on all topics."
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class StoreAttachCommand extends ServerCommand implements Runnable {
    @Parameters(index = "0", paramLabel = "LOCATION", description = StoreAccess.LOCATION)
    private String location;

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "TOPIC",
            description = "The topics to attach. The default is all topics of the cluster.")
    private List<String> topics = new ArrayList<>();

    @Option(
            names = "--as",
            paramLabel = "NAME",
            description = "Give the topic a new name. This requires exactly one TOPIC.")
    private @Nullable String newName;

    @Option(
            names = "--cluster",
            paramLabel = "NAME",
            description =
                    "The cluster in 'walrus store list' whose topics to attach, if several have them.")
    private @Nullable String cluster;

    @Option(
            names = "--skip-lost",
            description =
                    "Attach the topics even if they have gaps. Readers skip those, and a partition without a catalog starts empty.")
    private boolean skipsLost;

    @Override
    public void run() {
        Map<String, String> names = names();
        AttachPlan plan =
                StoreAccess.read(
                        location,
                        root().streams(),
                        access -> AttachPlan.read(access, Optional.ofNullable(cluster), names));
        if (!plan.gaps().isEmpty() && !skipsLost) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "the store lacks %s, so nothing was changed; 'walrus store list -o json' shows all gaps, and --skip-lost attaches the rest"
                            .formatted(plan.gaps().get(0)));
        }
        ServerConnection connection = connect();
        new AttachRun(plan, command -> connection.retry(() -> connection.client().send(command)))
                .run();
        plan.topics().forEach(this::report);
        plan.gaps().forEach(gap -> root().note("The store lacks " + gap + "."));
        plan.warnings().forEach(root()::note);
        plan.partitions().stream()
                .flatMap(PartitionCatalog::copies)
                .map(RemoteCopy::location)
                .distinct()
                .forEach(
                        one ->
                                root().note(
                                                "The history stays in %s. If its cluster still runs, that cluster's retention can delete it."
                                                        .formatted(one)));
    }

    private Map<String, String> names() {
        if (newName != null && topics.size() != 1) {
            throw usageError("--as requires exactly one TOPIC, got " + topics.size());
        }
        var names = new TreeMap<String, String>();
        for (String topic : topics) {
            names.put(
                    WalrusCommand.topic(commandLine(), topic),
                    WalrusCommand.topic(commandLine(), Objects.requireNonNullElse(newName, topic)));
        }
        return names;
    }

    private void report(String name, History topic) {
        root().writeLine(
                        "Attached %s with %d offsets in %s."
                                .formatted(name, topic.offsets(), ByteSize.text(topic.bytes())));
        RetentionRule rule = topic.newest().topic().retention();
        if (!rule.equals(RetentionRule.EVERYTHING)) {
            root().note(
                            "The topic %s now keeps everything. Its retention rule was %s; set one with 'walrus topic retention'."
                                    .formatted(name, rule.word()));
        }
    }
}
