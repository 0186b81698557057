package io.walrus.node.operation.kafkagroup;

import io.walrus.internal.CommittedOffset;
import io.walrus.internal.KafkaGroupRecord;
import io.walrus.internal.OffsetsChange;
import io.walrus.internal.OffsetsChange.Action;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Applies an operator's change of a group's offsets on its coordinator. Any thread may call;
 * nothing blocks.
 */
public final class OffsetsEditor {

    /** The Kafka listener, which knows the members and has its own copy of the offsets. */
    @FunctionalInterface
    public interface Listener {
        /** Returns why it has refused the records, or nothing once they are stored. */
        CompletionStage<Optional<RefusedException>> store(
                StoredOffsets stored, OffsetsChange change, List<KafkaGroupRecord> records);
    }

    private final MetadataService metadata;
    private final StoredOffsets.KafkaPorts ports;
    private volatile @Nullable Listener listener;

    OffsetsEditor(MetadataService metadata, StoredOffsets.KafkaPorts ports) {
        this.metadata = metadata;
        this.ports = ports;
    }

    /** A node without a Kafka port has no listener. */
    public void storeWith(Listener kafka) {
        listener = kafka;
    }

    /**
     * Completes once the change is replicated. The new offsets count as committed at the given
     * time.
     */
    public CompletionStage<Void> apply(StoredOffsets stored, OffsetsChange change, long nowMillis) {
        return Refusals.caughtUp(metadata)
                .thenCompose(current -> stored.confirmed())
                .thenApply(confirmed -> recordsOf(change, stored.state(), nowMillis))
                .thenCompose(records -> store(stored, change, records));
    }

    /**
     * A restored offset has the reserved id of its topic, so it appears with the topic or never.
     */
    public static void checkTopic(OffsetsChange change, ClusterMetadata view) {
        String name = change.topic();
        long id = change.topicId();
        if (change.action() == Action.RESTORE) {
            if (view.restore().filter(it -> it.reserves(name) && it.reserves(id)).isEmpty()) {
                throw new RefusedException(
                        ErrorCode.BAD_REQUEST,
                        "expected an unfinished restore of %s with id %d, found none"
                                .formatted(name, id));
            }
            return;
        }
        int count =
                new StoredTopic(name, id)
                        .knownIn(view)
                        .orElseThrow(() -> new RefusedException(Reply.Err.unknownTopic(name)))
                        .partitions();
        for (OffsetsChange.Offset one : change.offsets()) {
            if (one.partition() >= count) {
                throw new RefusedException(
                        ErrorCode.BAD_REQUEST,
                        "expected a partition of %s below %d, got %d"
                                .formatted(name, count, one.partition()));
            }
        }
    }

    public static RefusedException unknownGroup(OffsetsChange change) {
        return new RefusedException(
                ErrorCode.NO_GROUP,
                "Kafka group %s has no offsets in topic %s; 'walrus group list' shows the groups"
                        .formatted(change.group(), change.topic()));
    }

    /** Refuses a move or deletion that would compete with a transaction. */
    public static Optional<RefusedException> openTransaction(
            StoredOffsets stored, OffsetsChange change) {
        if (change.action() == Action.RESTORE
                || change.offsets().stream()
                        .map(one -> new Partition(change.topic(), one.partition()))
                        .allMatch(partition -> stored.isStable(change.group(), partition))) {
            return Optional.empty();
        }
        return Optional.of(
                new RefusedException(
                        ErrorCode.BAD_REQUEST,
                        "an open transaction has offsets of Kafka group %s, so nothing was changed; wait for it to end, or see 'walrus transaction list'"
                                .formatted(change.group())));
    }

    /** Returns none for a move or deletion of a group that has no offsets in the topic. */
    private List<KafkaGroupRecord> recordsOf(
            OffsetsChange change, OffsetsState state, long nowMillis) {
        checkTopic(change, metadata.view());
        String group = change.group();
        if (change.action() != Action.RESTORE && !state.hasOffsets(group, change.topic())) {
            return List.of();
        }
        int epoch = epochOf(change, state);
        var records = new ArrayList<KafkaGroupRecord>();
        for (OffsetsChange.Offset one : change.offsets()) {
            var partition = new Partition(change.topic(), one.partition());
            records.add(
                    change.action() == Action.DELETE
                            ? new KafkaGroupRecord.OffsetRemoved(group, partition)
                            : new CommittedOffset(
                                    group,
                                    partition,
                                    change.topicId(),
                                    one.offset(),
                                    epoch,
                                    one.metadata(),
                                    nowMillis,
                                    -1));
        }
        return Collections.unmodifiableList(records);
    }

    /** A coordinator of 0.3.0 would pass the mark on to consumers. */
    private int epochOf(OffsetsChange change, OffsetsState state) {
        boolean addsTopic =
                state.contains(change.group())
                        && !state.topicsOf(change.group()).contains(change.topic());
        return addsTopic && metadata.view().featureLevel() >= FeatureLevel.SAFEGUARDS
                ? CommittedOffset.RESTORED_EPOCH
                : -1;
    }

    private CompletionStage<Void> store(
            StoredOffsets stored, OffsetsChange change, List<KafkaGroupRecord> records) {
        Listener kafka = listener;
        return (kafka == null
                        ? storeDirectly(stored, change, records)
                        : kafka.store(stored, change, records))
                .thenAccept(
                        refusal -> {
                            if (refusal.isPresent()) {
                                throw refusal.get();
                            }
                            if (records.isEmpty() && change.action() == Action.MOVE) {
                                throw unknownGroup(change);
                            }
                        });
    }

    /** A group can have no live members unless some node has a Kafka port. */
    private CompletionStage<Optional<RefusedException>> storeDirectly(
            StoredOffsets stored, OffsetsChange change, List<KafkaGroupRecord> records) {
        if (ports.isAnyLive()) {
            throw Reason.CHANGED.refusal(
                    "the group is moving to a node with a Kafka port; try again");
        }
        // No listener takes these offsets, so they would never become stable.
        stored.takeCommitted();
        Optional<RefusedException> refusal = openTransaction(stored, change);
        if (refusal.isPresent() || records.isEmpty()) {
            return CompletableFuture.completedStage(refusal);
        }
        return stored.write(records)
                .thenApply(
                        done -> {
                            // A listener that has just started may have loaded the older offsets.
                            if (listener != null) {
                                stored.log().end();
                            }
                            return Optional.empty();
                        });
    }
}
