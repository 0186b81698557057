package io.walrus.cli.topic;

import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.Preview;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.output.TextTable;
import io.walrus.cli.retention.KeepOptions;
import io.walrus.cli.retention.RetentionText;
import io.walrus.protocol.Command;
import io.walrus.protocol.internal.TopicOption;
import io.walrus.report.TopicState;
import io.walrus.text.ByteSize;
import io.walrus.text.TimeSpan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus topic config TOPIC}. */
@CommandLine.Command(
        name = "config",
        description = {
            "Show or set how a topic is compressed, compacted and tiered.",
            "Records that compaction removes cannot be recovered."
        })
// Picocli sets the fields.
@SuppressWarnings("NullAway.Init")
final class TopicConfigCommand extends ServerCommand implements Runnable {

    @Mixin private ChangeOptions review;
    @Mixin private StorageOptions storage;

    @Parameters(paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Override
    public void run() {
        WalrusCommand root = root();
        String name = WalrusCommand.topic(commandLine(), topic);
        Map<String, String> settings = storage.settings(commandLine());
        ServerConnection connection = connect();
        if (settings.isEmpty()) {
            show(root, connection, name);
            return;
        }
        TopicPartitions partitions = TopicPartitions.of(connection, name);
        List<Command> changes = storage.changes(connection, partitions, settings, Optional.empty());
        if (review.allows(root, Preview.of(connection, name, changes))) {
            changes.forEach(connection::call);
            boolean wasCompacted = partitions.state().isCompacted();
            storage.warn(root, connection, name, wasCompacted);
            boolean dropsGuard =
                    wasCompacted
                            && storage.stopsCompacting()
                            && RetentionText.ruleIn(partitions.state().retention())
                                    .equals(KeepOptions.UNREAD);
            root.note(
                    dropsGuard
                            ? "OK: %s now keeps everything, so --keep-unread is off".formatted(name)
                            : "OK");
        }
    }

    private static void show(WalrusCommand root, ServerConnection connection, String name) {
        TopicState state = connection.state(name);
        Map<String, String> set = state.settings();
        boolean isCompressed = !TopicOption.COMPRESSION_TYPE.textIn(set).equals("uncompressed");
        boolean isCompacted = state.isCompacted();
        TextTable table = new TextTable().words("OPTION").words("VALUE");
        table.row("compress", isCompressed ? "on" : "off");
        table.row("segment-age", time(TopicOption.segmentMillisIn(set, isCompacted)));
        table.row("compact", isCompacted ? "on" : "off");
        table.row("min-compaction-lag", time(TopicOption.COMPACTION_LAG_MILLIS_MIN.numberIn(set)));
        table.row("max-compaction-lag", time(TopicOption.COMPACTION_LAG_MILLIS_MAX.numberIn(set)));
        table.row("tombstone-retention", time(TopicOption.TOMBSTONE_MILLIS.numberIn(set)));
        table.row("min-dirty-ratio", TopicOption.DIRTY_RATIO_MIN.textIn(set));
        if (state.tiers().isPresent()) {
            long bytes = TopicOption.LOCAL_RETENTION_BYTES.numberIn(set);
            table.row("tiered", TiersText.uploadsOf(state).equals("off") ? "off" : "on");
            table.row("keep-local-age", time(TopicOption.LOCAL_RETENTION_MILLIS.numberIn(set)));
            table.row("keep-local-bytes", bytes < 0 ? "unlimited" : ByteSize.text(bytes));
        }
        root.writeLine(table.text());
        if ("awaits_opt_in".equals(state.compaction())) {
            root.note(
                    "%s got cleanup.policy=compact from a release that kept every record. To compact it, run 'walrus topic config %s --compact'."
                            .formatted(name, name));
        }
        StorageOptions.upgradeWarning(connection).ifPresent(root::note);
    }

    private static String time(long millis) {
        return millis < 0 || millis == Long.MAX_VALUE
                ? "unlimited"
                : TimeSpan.text(Duration.ofMillis(millis));
    }
}
