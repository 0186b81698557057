package io.walrus.cli.cluster;

import static io.walrus.cli.output.EntryWriter.counted;

import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.protocol.LossCommand;
import io.walrus.report.MissingSegments;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus cluster accept-loss [TOPIC]}. */
@CommandLine.Command(
        name = "accept-loss",
        description =
                "Give up the segments that no node can supply, so that their topics and groups work again.",
        footer = {
            "",
            "A dead node that is still a member may return, so its segments are not missing. Give them up with 'walrus node remove --force'."
        })
final class ClusterAcceptLossCommand extends ServerCommand implements Runnable {

    @Parameters(
            arity = "0..1",
            paramLabel = "TOPIC",
            description =
                    "A topic, or one of its partitions, as in orders@2. Its groups are included. Default: all topics, Kafka's committed offsets and the state of transactions.")
    private @Nullable String topic;

    @Option(
            names = "--dry-run",
            description = "Show what would be given up, without changing anything.")
    private boolean isDryRun;

    @Mixin private Confirmation confirmation;

    @Override
    public void run() {
        String topics =
                topic == null
                        ? LossCommand.ALL
                        : WalrusCommand.topicOrPartition(commandLine(), topic);
        WalrusCommand root = root();
        ServerConnection connection = connect();
        MissingSegments missing = ask(connection, new LossCommand.Missing(topics));
        int count = missing.count();
        int others =
                topic == null
                        ? 0
                        : ask(connection, new LossCommand.Missing(LossCommand.ALL)).count() - count;
        if (count > 0) {
            list(root, missing);
        } else if (others <= 0) {
            root.note(
                    "No segment is missing. To give up the segments of a dead node, run 'walrus node remove N --force'.");
        } else {
            root.note("No segment of " + topic + " is missing.");
        }
        if (others > 0) {
            root.note(
                    "This leaves out %s missing from other topics, other partitions, Kafka's committed offsets or the state of transactions; see 'walrus cluster accept-loss --dry-run'."
                            .formatted(counted(others, "segment")));
        }
        if (count > 0) {
            giveUp(root, connection, new LossCommand.GiveUp(topics, count));
        }
    }

    private static void list(WalrusCommand root, MissingSegments missing) {
        int count = missing.count();
        List<MissingSegments.Segment> segments = missing.segments();
        segments.forEach(segment -> root.writeLine(describe(segment)));
        if (count > segments.size()) {
            root.writeLine("and " + counted(count - segments.size(), "segment") + " more");
        }
        if (missing.usesTransactions()) {
            root.note(
                    "Committed transactions lose their changes in these segments, and keep their other changes. Open ones that may have lost a change are aborted.");
        }
    }

    private void giveUp(
            WalrusCommand root, ServerConnection connection, LossCommand.GiveUp request) {
        if (isDryRun) {
            root.note("This was a dry run, so nothing was given up.");
            return;
        }
        confirmation.require(
                spec(), "permanently gives up " + counted(request.segmentsMax(), "segment"));
        root.note("Gave up " + counted(ask(connection, request).count(), "segment") + ".");
    }

    private static MissingSegments ask(ServerConnection connection, LossCommand request) {
        return connection.call(request, MissingSegments.class);
    }

    private static String describe(MissingSegments.Segment segment) {
        int partition = segment.partition();
        String name = segment.topic() + (partition == 0 ? "" : "@" + partition);
        int number = segment.segment();
        return switch (segment.holds()) {
            case "group" ->
                    "group %s of %s, state segment %d: the group resumes from its latest remaining state, or else from the oldest entry; unless another partition has its settings, it then has no delivery limit and no order by key"
                            .formatted(segment.group().orElseThrow(), name, number);
            case "kafka_offsets" ->
                    "Kafka's committed offsets, partition %d, segment %d: the affected groups of all topics resume from their latest remaining offsets, or else follow auto.offset.reset"
                            .formatted(partition, number);
            case "cursors" ->
                    "the latest commits of named cursors, partition %d, segment %d: cursors that were in use may move back to their last checkpoint, which is about a second older"
                            .formatted(partition, number);
            case "transactions" ->
                    "the state of transactions, partition %d, segment %d: if its coordinator needs this segment, it forgets its transactional ids and aborts their open transactions; a commit whose decision is lost may take effect only in part"
                            .formatted(partition, number);
            default -> "topic %s, segment %d: %s".formatted(name, number, consequence(segment));
        };
    }

    private static String consequence(MissingSegments.Segment segment) {
        long entries = segment.entries().orElse(0);
        if (entries > 0) {
            return "readers skip its " + counted(entries);
        }
        List<String> remaining = segment.remainingReplicas().stream().map(String::valueOf).toList();
        String end =
                remaining.isEmpty()
                        ? "all its entries are lost"
                        : "it keeps only the entries on node " + String.join(" and ", remaining);
        return "it was not sealed, so "
                + end
                + "; later entries reuse the lost offsets, and 'walrus get' may repeat entries";
    }
}
