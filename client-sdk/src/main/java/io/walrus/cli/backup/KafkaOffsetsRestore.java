package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliStreams;
import io.walrus.cli.backup.BackupManifest.Part;
import io.walrus.cli.connection.FrameLimit;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.CliFailure;
import io.walrus.internal.CommittedOffset;
import io.walrus.internal.ControlCharacters;
import io.walrus.internal.KafkaGroupFormat;
import io.walrus.internal.KafkaGroupRecord;
import io.walrus.internal.OffsetsChange;
import io.walrus.internal.OffsetsChange.Offset;
import io.walrus.internal.PendingOffsets;
import io.walrus.internal.PendingOffsets.OffsetKey;
import io.walrus.internal.backup.SavedSegment;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Restores the offsets of Kafka groups in single topics. All topics share the offsets topic, so its
 * copy in the snapshot is replayed here instead of being loaded.
 *
 * <p>Offsets that are permanently unavailable cause only a warning, because the entries matter
 * more.
 */
final class KafkaOffsetsRestore {

    /** A dumped entry starts with its time and the kind of its header, which is 0 for any state. */
    private static final int PAYLOAD_START = Long.BYTES + 1;

    private static final Set<ErrorCode> PERMANENT =
            Set.of(ErrorCode.NO_COMMAND, ErrorCode.GONE, ErrorCode.DAMAGED, ErrorCode.AT_LIMIT);

    private record Subscription(String group, long topicId) {}

    private final BackupCalls calls;
    private final FrameLimit limit;
    private final BlockStore store;
    private final CliStreams streams;

    /** The partitions with their new names and ids, by their ids in the snapshot. */
    private final Map<Long, Part> restored;

    KafkaOffsetsRestore(
            BackupCalls calls,
            FrameLimit limit,
            BlockStore store,
            CliStreams streams,
            Map<Long, Part> restored) {
        this.calls = calls;
        this.limit = limit;
        this.store = store;
        this.streams = streams;
        this.restored = restored;
    }

    /**
     * Must precede the end of the restore, so that no consumer finds a topic without its offsets.
     *
     * @param isUpgraded whether the cluster is at feature level 10 or higher
     */
    void run(BackupManifest snapshot, boolean isUpgraded) throws IOException {
        for (Part part : snapshot.partitions()) {
            if (part.topic().equals(TopicStates.OFFSETS_TOPIC)) {
                Collection<CommittedOffset> offsets = read(part);
                calls.forEach(
                        changesOf(isUpgraded ? offsets : withoutRenamed(offsets)), this::send);
            }
        }
    }

    /**
     * Below level 10, an offset under a new name would lock the group's consumers out unless they
     * may read that name.
     */
    private List<CommittedOffset> withoutRenamed(Collection<CommittedOffset> offsets) {
        var kept = new ArrayList<CommittedOffset>();
        var skipped = new TreeSet<String>();
        for (CommittedOffset one : offsets) {
            if (Objects.requireNonNull(restored.get(one.topicId()))
                    .topic()
                    .equals(one.partition().topic())) {
                kept.add(one);
            } else {
                skipped.add(one.group());
            }
        }
        for (String group : skipped) {
            warn(
                    "the offsets of Kafka group %s were not restored, because a new topic name requires 'walrus cluster upgrade'"
                            .formatted(group));
        }
        return kept;
    }

    /** Like a coordinator, this uses the newest segment that has a complete state. */
    private Collection<CommittedOffset> read(Part part) throws IOException {
        List<SavedSegment> segments = part.segments();
        try {
            for (int at = segments.size() - 1; at >= 0; at--) {
                SavedSegment segment = segments.get(at);
                if (segment.isLost()) {
                    warn(
                            "some Kafka offsets may be outdated or missing, because the snapshot lacks "
                                    + part.describe(segment));
                }
                Optional<Collection<CommittedOffset>> state = replay(part.blocksOf(segment));
                if (state.isPresent()) {
                    return state.get();
                }
            }
        } catch (CliFailure | IllegalArgumentException unreadable) {
            warn("the offsets of some Kafka groups were not restored: " + unreadable.getMessage());
        }
        return List.of();
    }

    /** The offsets of transactions that were still open are dropped, like their records. */
    private Optional<Collection<CommittedOffset>> replay(List<BackupBlock> blocks)
            throws IOException {
        var reader = new KafkaGroupFormat.Reader();
        var pending = new PendingOffsets(offset -> 0);
        var offsets = new LinkedHashMap<OffsetKey, CommittedOffset>();
        boolean isComplete = false;
        store.expect(blocks);
        for (BackupBlock block : blocks) {
            for (Buffer entry : store.read(block)) {
                Optional<List<KafkaGroupRecord>> change = reader.add(payloadOf(entry));
                isComplete |= change.isPresent();
                for (KafkaGroupRecord record : change.orElse(List.of())) {
                    pending.apply(record).forEach(committed -> apply(committed, offsets));
                    apply(record, offsets);
                }
            }
        }
        return isComplete ? Optional.of(offsets.values()) : Optional.empty();
    }

    private static Buffer payloadOf(Buffer entry) {
        if (entry.length() < PAYLOAD_START || entry.getByte(Long.BYTES) != 0) {
            throw new IllegalArgumentException(
                    "their state has an unknown format; use a newer release");
        }
        return entry.slice(PAYLOAD_START, entry.length());
    }

    /** A negative offset means that the group has none. */
    private void apply(KafkaGroupRecord record, Map<OffsetKey, CommittedOffset> offsets) {
        if (record instanceof CommittedOffset one) {
            boolean isWanted = restored.containsKey(one.topicId()) && one.offset() >= 0;
            offsets.compute(OffsetKey.of(one), (key, before) -> isWanted ? one : null);
        } else if (record instanceof KafkaGroupRecord.OffsetRemoved removed) {
            offsets.remove(new OffsetKey(removed.group(), removed.partition()));
        }
    }

    private List<OffsetsChange> changesOf(Collection<CommittedOffset> offsets) {
        var grouped = new LinkedHashMap<Subscription, List<Offset>>();
        for (CommittedOffset one : offsets) {
            grouped.computeIfAbsent(
                            new Subscription(one.group(), one.topicId()), key -> new ArrayList<>())
                    .add(new Offset(one.partition().index(), one.offset(), one.metadata()));
        }
        var changes = new ArrayList<OffsetsChange>();
        grouped.forEach((key, all) -> addChanges(key, all, changes));
        return changes;
    }

    /** Splits the offsets until each request fits into a frame. */
    private void addChanges(Subscription key, List<Offset> offsets, List<OffsetsChange> changes) {
        Part topic = Objects.requireNonNull(restored.get(key.topicId()));
        var change =
                new OffsetsChange(
                        OffsetsChange.Action.RESTORE,
                        topic.topic(),
                        topic.id(),
                        key.group(),
                        offsets);
        int half = offsets.size() / 2;
        if (half == 0 || change.request().change().length() <= limit.batchBytesMax() / 2) {
            changes.add(change);
        } else {
            addChanges(key, offsets.subList(0, half), changes);
            addChanges(key, offsets.subList(half, offsets.size()), changes);
        }
    }

    private void send(OffsetsChange change) {
        if (calls.ask(change.request(), PERMANENT) instanceof Reply.Err err) {
            String cause =
                    err.code() == ErrorCode.NO_COMMAND
                            ? "a node runs an earlier release"
                            : err.message();
            warn(
                    "the offsets of Kafka group %s in %s were not restored: %s"
                            .formatted(change.group(), change.topic(), cause));
        }
    }

    private void warn(String problem) {
        streams.err().println("Warning: " + ControlCharacters.escape(problem) + ".");
    }
}
