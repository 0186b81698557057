package io.walrus.metadata.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CompactionCommand;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.DelegationCommand;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.FoldCommand;
import io.walrus.metadata.GiveUpSegment;
import io.walrus.metadata.InGeneration;
import io.walrus.metadata.KafkaAddress;
import io.walrus.metadata.ListenerAddresses;
import io.walrus.metadata.Loss;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeTraits;
import io.walrus.metadata.OpenSegmentsCommand;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.PatchProducers;
import io.walrus.metadata.PendingRestore;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.RestoreCommand;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SetKafkaAddress;
import io.walrus.metadata.SetListeners;
import io.walrus.metadata.StoreClaims;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TransactionChange;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.TrimPoint;
import io.walrus.metadata.UseSegment;
import io.walrus.metadata.WithinShare;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;

/**
 * The names of the sealed types in JSON; written down here, so that renaming a class never changes
 * a byte on disk.
 */
final class TypeNames {
    private TypeNames() {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    @JsonSubTypes({
        @JsonSubTypes.Type(value = OperationsCommand.SetNodeTraits.class, name = "set-node-traits"),
        @JsonSubTypes.Type(value = OperationsCommand.DeleteCursor.class, name = "delete-cursor"),
        @JsonSubTypes.Type(value = OperationsCommand.BeginRestore.class, name = "begin-restore"),
        @JsonSubTypes.Type(
                value = OperationsCommand.StagePartition.class,
                name = "stage-partition"),
        @JsonSubTypes.Type(value = OperationsCommand.FinishRestore.class, name = "finish-restore"),
        @JsonSubTypes.Type(
                value = RestoreCommand.BeginTopicRestore.class,
                name = "begin-topic-restore"),
        @JsonSubTypes.Type(value = RestoreCommand.AbortRestore.class, name = "abort-restore"),
        @JsonSubTypes.Type(value = MetadataCommand.FoundCluster.class, name = "found-cluster"),
        @JsonSubTypes.Type(value = MetadataCommand.RegisterNode.class, name = "register-node"),
        @JsonSubTypes.Type(value = MetadataCommand.RemoveNode.class, name = "remove-node"),
        @JsonSubTypes.Type(value = MetadataCommand.RetireNode.class, name = "retire-node"),
        @JsonSubTypes.Type(value = MetadataCommand.ExpelNode.class, name = "expel-node"),
        @JsonSubTypes.Type(value = MetadataCommand.DrainNode.class, name = "drain-node"),
        @JsonSubTypes.Type(value = MetadataCommand.UndrainNode.class, name = "undrain-node"),
        @JsonSubTypes.Type(value = MetadataCommand.CreateTopic.class, name = "create-topic"),
        @JsonSubTypes.Type(value = MetadataCommand.DeleteTopic.class, name = "delete-topic"),
        @JsonSubTypes.Type(value = MetadataCommand.RollOver.class, name = "roll-over"),
        @JsonSubTypes.Type(value = MetadataCommand.BeginSeal.class, name = "begin-seal"),
        @JsonSubTypes.Type(value = MetadataCommand.CompleteSeal.class, name = "complete-seal"),
        @JsonSubTypes.Type(
                value = MetadataCommand.CheckpointCursor.class,
                name = "checkpoint-cursor"),
        @JsonSubTypes.Type(value = MetadataCommand.CommitCursor.class, name = "commit-cursor"),
        @JsonSubTypes.Type(value = MetadataCommand.MoveCursor.class, name = "move-cursor"),
        @JsonSubTypes.Type(
                value = DelegationCommand.DelegateCursor.class,
                name = "delegate-cursor"),
        @JsonSubTypes.Type(
                value = DelegationCommand.CheckpointDelegation.class,
                name = "checkpoint-delegation"),
        @JsonSubTypes.Type(value = MetadataCommand.SetReads.class, name = "set-reads"),
        @JsonSubTypes.Type(value = MetadataCommand.SetReplicas.class, name = "set-replicas"),
        @JsonSubTypes.Type(value = MetadataCommand.SealReplicated.class, name = "seal-replicated"),
        @JsonSubTypes.Type(value = MetadataCommand.ChangeReplica.class, name = "change-replica"),
        @JsonSubTypes.Type(value = MetadataCommand.SetRetention.class, name = "set-retention"),
        @JsonSubTypes.Type(value = MetadataCommand.RemoveSegments.class, name = "remove-segments"),
        @JsonSubTypes.Type(
                value = MetadataCommand.RemoveWithHoles.class,
                name = "remove-with-holes"),
        @JsonSubTypes.Type(value = MetadataCommand.RestoreSegment.class, name = "restore-segment"),
        @JsonSubTypes.Type(value = MetadataCommand.SealWithSize.class, name = "seal-with-size"),
        @JsonSubTypes.Type(
                value = MetadataCommand.UseFeatureLevel.class,
                name = "use-feature-level"),
        @JsonSubTypes.Type(
                value = PartitionCommand.CreatePartitionedTopic.class,
                name = "create-partitioned-topic"),
        @JsonSubTypes.Type(value = PartitionCommand.AddPartitions.class, name = "add-partitions"),
        @JsonSubTypes.Type(value = PartitionCommand.ChangeSettings.class, name = "change-settings"),
        @JsonSubTypes.Type(value = PartitionCommand.Trim.class, name = "trim"),
        @JsonSubTypes.Type(
                value = PartitionCommand.CheckpointProducers.class,
                name = "checkpoint-producers"),
        @JsonSubTypes.Type(value = PatchProducers.class, name = "patch-producers"),
        @JsonSubTypes.Type(value = ChangeAccess.class, name = "change-access"),
        @JsonSubTypes.Type(value = TieringCommand.UseObjectStore.class, name = "use-object-store"),
        @JsonSubTypes.Type(value = TieringCommand.RenewClaim.class, name = "renew-claim"),
        @JsonSubTypes.Type(value = TieringCommand.ChangeOwner.class, name = "change-owner"),
        @JsonSubTypes.Type(value = TieringCommand.BeginUpload.class, name = "begin-upload"),
        @JsonSubTypes.Type(value = TieringCommand.PublishUpload.class, name = "publish-upload"),
        @JsonSubTypes.Type(value = TieringCommand.AbandonUploads.class, name = "abandon-uploads"),
        @JsonSubTypes.Type(value = TieringCommand.Offload.class, name = "offload"),
        @JsonSubTypes.Type(value = TieringCommand.MarkCopy.class, name = "mark-copy"),
        @JsonSubTypes.Type(
                value = TieringCommand.MarkManifestLost.class,
                name = "mark-manifest-lost"),
        @JsonSubTypes.Type(value = TieringCommand.RevokeUploads.class, name = "revoke-uploads"),
        @JsonSubTypes.Type(value = TieringCommand.ForgetObjects.class, name = "forget-objects"),
        @JsonSubTypes.Type(value = SetKafkaAddress.class, name = "set-kafka-address"),
        @JsonSubTypes.Type(value = SetListeners.class, name = "set-listeners"),
        @JsonSubTypes.Type(value = FoldCommand.Fold.class, name = "fold"),
        @JsonSubTypes.Type(value = FoldCommand.Unfold.class, name = "unfold"),
        @JsonSubTypes.Type(value = UseSegment.class, name = "use-segment"),
        @JsonSubTypes.Type(value = OpenSegmentsCommand.UseSegments.class, name = "use-segments"),
        @JsonSubTypes.Type(value = OpenSegmentsCommand.TakeOver.class, name = "take-over"),
        @JsonSubTypes.Type(value = GiveUpSegment.class, name = "give-up-segment"),
        @JsonSubTypes.Type(
                value = CompactionCommand.BeginCompaction.class,
                name = "begin-compaction"),
        @JsonSubTypes.Type(
                value = CompactionCommand.PublishCompacted.class,
                name = "publish-compacted"),
        @JsonSubTypes.Type(
                value = CompactionCommand.BeginRenumbering.class,
                name = "begin-renumbering"),
        @JsonSubTypes.Type(value = CompactionCommand.EndCompaction.class, name = "end-compaction"),
        @JsonSubTypes.Type(
                value = TransactionChange.CarryTransactions.class,
                name = "carry-transactions"),
        @JsonSubTypes.Type(
                value = TransactionChange.EndTransaction.class,
                name = "end-transaction"),
        @JsonSubTypes.Type(value = WithinShare.class, name = "within-share"),
        @JsonSubTypes.Type(value = InGeneration.class, name = "in-generation"),
        @JsonSubTypes.Type(value = MetadataCommand.Barrier.class, name = "barrier"),
        @JsonSubTypes.Type(value = OperationsCommand.DropReplica.class, name = "drop-replica")
    })
    interface OfCommands {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    @JsonSubTypes({
        @JsonSubTypes.Type(value = Outcome.Applied.class, name = "applied"),
        @JsonSubTypes.Type(value = Outcome.Refused.class, name = "refused"),
        @JsonSubTypes.Type(value = Outcome.Unknown.class, name = "unknown")
    })
    interface OfOutcomes {}

    /**
     * A state in which nobody drains, and nothing new is used, is written as the first release did.
     */
    record OfState(
            @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedSet<Integer> draining,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = FirstLevel.class)
                    int featureLevel,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = KeepsEverything.class)
                    RetentionRule retention,
            @JsonInclude(JsonInclude.Include.NON_EMPTY)
                    SortedMap<Integer, KafkaAddress> kafkaAddresses,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedMap<Integer, NodeTraits> traits,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<PendingRestore> restore,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Tiering> tiering,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = NoPolicy.class)
                    AccessPolicy access,
            @JsonInclude(JsonInclude.Include.NON_EMPTY)
                    SortedMap<Integer, Map<String, ListenerAddresses>> listeners) {}

    /** A restore of the whole cluster is written as level 8 wrote it. */
    record OfRestores(
            @JsonInclude(JsonInclude.Include.NON_ABSENT)
                    Optional<PendingRestore.Reservation> reservation) {}

    /** A node that was never moved, likewise. */
    record OfNodes(@JsonInclude(JsonInclude.Include.NON_EMPTY) String raftName) {}

    /** A segment with one replica and no recorded size is written as the first release wrote it. */
    record OfSegments(
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> stores,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<SegmentSize> size,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean isUnused,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = NoLoss.class) Loss loss,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Compacted> compacted,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<RemoteCopy> remote) {}

    /** A topic with as many replicas as the cluster says, and all its segments, likewise. */
    record OfTopics(
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) int replicas,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<RetentionRule> retention,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Long> removedCounts,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = OnePartition.class)
                    int partitions,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedMap<String, String> settings,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<TrimPoint> trim,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ProducerCheckpoint> producers,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<CompactionState> compaction,
            @JsonInclude(JsonInclude.Include.NON_ABSENT)
                    Optional<TransactionCheckpoint> transactions,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long removedHoles,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String creator,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedMap<String, String> cursorCreators) {}

    /** A store without claims is written as level 10 wrote it. */
    record OfTiering(
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = NoClaims.class)
                    StoreClaims claims) {}

    /** Matches the claims that are left out. */
    static final class NoClaims {
        @Override
        public boolean equals(Object value) {
            return StoreClaims.NONE.equals(value);
        }

        @Override
        public int hashCode() {
            return 0;
        }
    }

    /** Matches the policy that is left out, so that earlier releases can read the state. */
    static final class NoPolicy {
        @Override
        public boolean equals(Object policy) {
            return AccessPolicy.NONE.equals(policy);
        }

        @Override
        public int hashCode() {
            return AccessPolicy.NONE.hashCode();
        }
    }

    /** What Jackson leaves out: whatever this says is equal to it. */
    static final class FirstLevel {
        @Override
        public boolean equals(Object level) {
            return Integer.valueOf(FeatureLevel.FIRST).equals(level);
        }

        @Override
        public int hashCode() {
            return FeatureLevel.FIRST;
        }
    }

    /** Likewise. */
    static final class KeepsEverything {
        @Override
        public boolean equals(Object rule) {
            return RetentionRule.EVERYTHING.equals(rule);
        }

        @Override
        public int hashCode() {
            return RetentionRule.EVERYTHING.hashCode();
        }
    }

    /** Likewise. */
    static final class OnePartition {
        @Override
        public boolean equals(Object partitions) {
            return Integer.valueOf(1).equals(partitions);
        }

        @Override
        public int hashCode() {
            return 1;
        }
    }

    /** Likewise. */
    static final class NoLoss {
        @Override
        public boolean equals(Object loss) {
            return loss == Loss.NONE;
        }

        @Override
        public int hashCode() {
            return 0;
        }
    }
}
