package io.walrus.cli.topic;

import io.walrus.cli.command.Preview;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.retention.KeepOptions;
import io.walrus.cli.retention.RetentionText;
import io.walrus.client.TopicOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.Retention;
import io.walrus.text.ByteSize;
import io.walrus.text.TimeSpan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options that say how a topic is compressed, compacted and tiered. */
final class StorageOptions {

    /** The feature level at which nodes compress and compact. */
    private static final int LEVEL = 9;

    /** Protects unread entries, and has a limit so that it does not remove the read ones. */
    private static final Retention NEUTRAL = new Retention(0, 0, 999_999_999_999_999_999L, true);

    @Option(
            names = "--compact",
            description =
                    "Keep only the latest record of each key. The cluster's retention rule no longer applies, but the topic's own rule does.")
    private boolean compacts;

    @Option(names = "--no-compact", description = "Stop compacting.")
    private boolean stopsCompacting;

    @Option(
            names = "--min-compaction-lag",
            paramLabel = "TIME",
            converter = MillisConverter.class,
            description = "Keep every record for at least this long, such as 1h. Default: 0s.")
    private @Nullable Long lagMillisMin;

    @Option(
            names = "--max-compaction-lag",
            paramLabel = "TIME",
            converter = MillisConverter.class,
            description =
                    "Compact once a record is this old, even in the open segment. Default: unlimited.")
    private @Nullable Long lagMillisMax;

    @Option(
            names = "--tombstone-retention",
            paramLabel = "TIME",
            converter = MillisConverter.class,
            description =
                    "Keep a tombstone for this long after it was first compacted. Default: 1d.")
    private @Nullable Long tombstoneMillis;

    @Option(
            names = "--min-dirty-ratio",
            paramLabel = "RATIO",
            description =
                    "Compact once this share of a partition is uncompacted, from 0 to 1. Default: 0.5.")
    private @Nullable Double dirtyRatioMin;

    @Option(
            names = "--segment-age",
            paramLabel = "TIME",
            converter = MillisConverter.class,
            description =
                    "Seal a segment at this age. Only sealed ones are compressed and compacted. Default: 7d if compacted, otherwise unlimited.")
    private @Nullable Long segmentMillis;

    @Option(names = "--compress", description = "Compress sealed segments. This is the default.")
    private boolean compresses;

    @Option(names = "--no-compress", description = "Leave sealed segments uncompressed.")
    private boolean stopsCompressing;

    @Option(
            names = "--tiered",
            description =
                    "Upload sealed segments to the cluster's object store, and keep only recent ones on the nodes.")
    private boolean tiers;

    @Option(
            names = "--no-tiered",
            description = "Stop uploading. Offloaded segments remain readable.")
    private boolean stopsTiering;

    @Option(
            names = "--keep-local-age",
            paramLabel = "TIME",
            converter = MillisConverter.class,
            description =
                    "Drop an uploaded segment from the nodes at this age, such as 12h or 'unlimited'. Default: 1h, unless --keep-local-bytes is set.")
    private @Nullable Long localMillis;

    @Option(
            names = "--keep-local-bytes",
            paramLabel = "SIZE",
            description =
                    "Drop uploaded segments from the nodes when a partition exceeds this size per replica, such as 10GiB. Default: unlimited.")
    private @Nullable String localBytes;

    /** Checks the options, and returns the settings that they stand for. */
    Map<String, String> settings(CommandLine command) {
        require(command, !(compacts && stopsCompacting), "use either --compact or --no-compact");
        require(
                command,
                !(compresses && stopsCompressing),
                "use either --compress or --no-compress");
        var options = new TopicOptions();
        if (compacts || stopsCompacting) {
            options.setCompacted(compacts);
        }
        if (compresses || stopsCompressing) {
            options.setCompressed(compresses);
        }
        if (lagMillisMin != null) {
            options.setCompactionLagMillisMin(lagMillisMin);
        }
        if (lagMillisMax != null) {
            require(command, lagMillisMax > 0, "--max-compaction-lag must be at least 1ms");
            require(
                    command,
                    lagMillisMin == null || lagMillisMin <= lagMillisMax,
                    "--min-compaction-lag must not exceed --max-compaction-lag");
            options.setCompactionLagMillisMax(lagMillisMax);
        }
        if (tombstoneMillis != null) {
            options.setTombstoneRetentionMillis(tombstoneMillis);
        }
        if (dirtyRatioMin != null) {
            require(
                    command,
                    dirtyRatioMin >= 0 && dirtyRatioMin <= 1,
                    "--min-dirty-ratio must be from 0 to 1, got " + dirtyRatioMin);
            options.setDirtyRatioMin(dirtyRatioMin);
        }
        if (segmentMillis != null) {
            require(command, segmentMillis > 0, "--segment-age must be at least 1ms");
            options.setSegmentMillis(segmentMillis);
        }
        addTiering(command, options);
        return options.settings();
    }

    private void addTiering(CommandLine command, TopicOptions options) {
        require(command, !(tiers && stopsTiering), "use either --tiered or --no-tiered");
        if (tiers || stopsTiering) {
            options.setTiered(tiers);
        }
        if (localMillis != null) {
            options.setLocalRetentionMillis(localMillis == Long.MAX_VALUE ? -1 : localMillis);
        }
        if (localBytes != null) {
            long bytes = ByteSize.parse(localBytes).orElse(-1L);
            require(
                    command,
                    bytes >= 0 || localBytes.equals("unlimited"),
                    "--keep-local-bytes must be a size such as 10GiB, or 'unlimited', got "
                            + localBytes);
            options.setLocalRetentionBytes(bytes);
        }
    }

    private static void require(CommandLine command, boolean isValid, String message) {
        if (!isValid) {
            throw new ParameterException(command, message);
        }
    }

    /**
     * Returns the requests that change an existing topic, in an order that removes nothing extra
     * between them.
     *
     * @param rule the retention rule to set as well, if any
     */
    List<Command> changes(
            ServerConnection connection,
            TopicPartitions topic,
            Map<String, String> settings,
            Optional<Retention> rule) {
        String name = topic.name();
        boolean wasCompacted = topic.state().isCompacted();
        Optional<Retention> first = rule;
        Optional<Retention> last = Optional.empty();
        if (stopsCompacting && wasCompacted) {
            // A node of version 0.3.0 would start to remove the records that were read.
            boolean isUnsafe =
                    RetentionText.ruleIn(topic.state().retention()).equals(KeepOptions.UNREAD)
                            && !Preview.isSupported(connection, name);
            first = isUnsafe ? Optional.of(Retention.EVERYTHING) : Optional.empty();
            last = rule;
        } else if (compacts && !wasCompacted && rule.equals(Optional.of(KeepOptions.UNREAD))) {
            first =
                    Optional.of(
                            Preview.isSupported(connection, name) ? NEUTRAL : Retention.EVERYTHING);
            last = rule;
        }
        var changes = new ArrayList<Command>();
        first.ifPresent(one -> changes.add(new Command.Keep(name, Optional.of(one))));
        if (!settings.isEmpty()) {
            changes.add(new ConfigCommand(name, settings));
        }
        last.ifPresent(one -> changes.add(new Command.Keep(name, Optional.of(one))));
        return changes;
    }

    boolean stopsCompacting() {
        return stopsCompacting;
    }

    /** Warns about options that have no effect yet. */
    void warn(WalrusCommand root, ServerConnection connection, String topic, boolean wasCompacted) {
        boolean isTuned =
                lagMillisMin != null
                        || lagMillisMax != null
                        || tombstoneMillis != null
                        || dirtyRatioMin != null;
        if (isTuned && !compacts && !wasCompacted) {
            root.note(
                    "warning: %s is not compacted, so these options have no effect until you run 'walrus topic config %s --compact'"
                            .formatted(topic, topic));
        }
        if (compacts || compresses) {
            upgradeWarning(connection).ifPresent(root::note);
        }
        boolean hasLocalLimit = localMillis != null || localBytes != null;
        if (tiers || compacts || hasLocalLimit) {
            String uploads = TiersText.uploadsOf(connection.state(topic));
            TiersText.obstacle(uploads)
                    .filter(why -> hasLocalLimit || !uploads.equals("off"))
                    .ifPresent(
                            why ->
                                    root.note(
                                            "warning: "
                                                    + topic
                                                    + " is not uploaded, because "
                                                    + why));
        }
    }

    static Optional<String> upgradeWarning(ServerConnection connection) {
        return connection.metrics().featureLevel() >= LEVEL
                ? Optional.empty()
                : Optional.of(
                        "warning: nothing is compressed or compacted until you run 'walrus cluster upgrade'");
    }

    /** Requires a unit, because Kafka's users would mean milliseconds and others seconds. */
    static final class MillisConverter implements CommandLine.ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            if (text.equals("unlimited")) {
                return Long.MAX_VALUE;
            }
            return TimeSpan.parse(text.equals("0") ? "0s" : text)
                    .map(Duration::toMillis)
                    .orElseThrow(
                            () ->
                                    new CommandLine.TypeConversionException(
                                            "expected a duration with a unit, such as 500ms, 10s or 7d, or 'unlimited', got '"
                                                    + text
                                                    + "'"));
        }
    }
}
