package io.walrus.metadata;

import io.walrus.metadata.ClusterMetadata.Transition;
import io.walrus.metadata.MetadataCommand.Barrier;
import io.walrus.metadata.MetadataCommand.BeginSeal;
import io.walrus.metadata.MetadataCommand.ChangeReplica;
import io.walrus.metadata.MetadataCommand.CheckpointCursor;
import io.walrus.metadata.MetadataCommand.CommitCursor;
import io.walrus.metadata.MetadataCommand.CompleteSeal;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.DeleteTopic;
import io.walrus.metadata.MetadataCommand.DrainNode;
import io.walrus.metadata.MetadataCommand.ExpelNode;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.MoveCursor;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.MetadataCommand.RemoveNode;
import io.walrus.metadata.MetadataCommand.RemoveSegments;
import io.walrus.metadata.MetadataCommand.RetireNode;
import io.walrus.metadata.MetadataCommand.RollOver;
import io.walrus.metadata.MetadataCommand.SealReplicated;
import io.walrus.metadata.MetadataCommand.SetReads;
import io.walrus.metadata.MetadataCommand.SetReplicas;
import io.walrus.metadata.MetadataCommand.SetRetention;
import io.walrus.metadata.MetadataCommand.UndrainNode;
import io.walrus.metadata.internal.InternalCommands;
import java.util.List;
import java.util.Optional;

/**
 * Sends each command to the class that knows its rules. The state handed in already counts the
 * command in its version.
 */
final class Commands {
    private Commands() {}

    static Transition apply(ClusterMetadata state, MetadataCommand command) {
        if (command instanceof FoldCommand fold) {
            return FoldCommands.apply(state, fold);
        }
        if (command instanceof MergeUploaded merge) {
            return FoldCommands.merge(state, merge);
        }
        return command instanceof TieringCommand it
                ? TieringCommands.apply(state, it)
                : TieringCommands.withExpired(state, command, bySubject(state, command));
    }

    private static Transition bySubject(ClusterMetadata state, MetadataCommand command) {
        if (RestoreCommands.createsReservedTopic(state, command)) {
            return RestoreCommands.refuseCreation(state);
        }
        if (command instanceof MetadataCommand.OfNodes it) {
            return onNodes(state, it);
        }
        if (command instanceof MetadataCommand.OfTopics it) {
            return onTopics(state, it);
        }
        if (command instanceof MetadataCommand.OfCursors it) {
            return onCursors(state, it);
        }
        if (command instanceof MetadataCommand.OfSegments it) {
            return onSegments(state, it);
        }
        if (command instanceof InternalCommands.GiveUpTail it) {
            return LossCommands.giveUpTail(state, it);
        }
        if (command instanceof InternalCommands.RecordDigest it) {
            return SegmentCommands.recordDigest(state, it);
        }
        if (command instanceof InternalCommands.RecordGrowth it) {
            return KeyCommands.recordGrowth(state, it);
        }
        if (command instanceof InternalCommands.KeepKeyIndex it) {
            return KeyCommands.keepIndex(state, it);
        }
        if (command instanceof InternalCommands.DropKeyIndex it) {
            return KeyCommands.dropIndex(state, it);
        }
        if (command instanceof RestoreCommand it) {
            return onRestore(state, it);
        }
        if (command instanceof ChangeAccess it) {
            return it.applyTo(state);
        }
        if (command instanceof Barrier || command instanceof MetadataCommand.UseFeatureLevel) {
            return unchanged(state);
        }
        throw unsupported(command);
    }

    private static Transition onNodes(ClusterMetadata state, MetadataCommand.OfNodes command) {
        if (command instanceof FoundCluster found) {
            return NodeCommands.found(state, found);
        }
        if (command instanceof RegisterNode register) {
            return NodeCommands.register(state, register);
        }
        if (command instanceof RemoveNode remove) {
            return NodeCommands.remove(state, remove);
        }
        if (command instanceof RetireNode retire) {
            return NodeCommands.retire(state, retire);
        }
        if (command instanceof ExpelNode expel) {
            return NodeCommands.expel(state, expel);
        }
        if (command instanceof DrainNode drain) {
            return NodeCommands.drain(state, drain);
        }
        if (command instanceof UndrainNode undrain) {
            return NodeCommands.undrain(state, undrain);
        }
        if (command instanceof SetListeners set) {
            return NodeCommands.setListeners(state, set);
        }
        if (command instanceof SetKafkaAddress set) {
            return NodeCommands.setKafkaAddress(state, set);
        }
        if (command instanceof OperationsCommand.SetNodeTraits set) {
            return NodeCommands.setTraits(state, set);
        }
        throw unsupported(command);
    }

    private static Transition onTopics(ClusterMetadata state, MetadataCommand.OfTopics command) {
        if (command instanceof CreateTopic create) {
            return TopicCommands.create(state, create);
        }
        if (command instanceof DeleteTopic delete) {
            return TopicCommands.delete(state, delete);
        }
        if (command instanceof SetReads set) {
            return TopicCommands.setReads(state, set);
        }
        if (command instanceof SetReplicas set) {
            return TopicCommands.setReplicas(state, set);
        }
        if (command instanceof SetRetention set) {
            return RetentionCommands.set(state, set);
        }
        if (command instanceof PartitionCommand onPartitions) {
            return PartitionCommands.apply(state, onPartitions);
        }
        if (command instanceof WithinShare charged) {
            return charged.applyTo(state);
        }
        if (command instanceof PatchProducers patch) {
            return PartitionCommands.patch(state, patch);
        }
        throw unsupported(command);
    }

    private static Transition onCursors(ClusterMetadata state, MetadataCommand.OfCursors command) {
        if (command instanceof CheckpointCursor checkpoint) {
            return TopicCommands.checkpoint(state, checkpoint);
        }
        if (command instanceof DelegationCommand it) {
            return DelegationCommands.apply(state, it);
        }
        if (command instanceof CommitCursor commit) {
            return DelegationCommands.refusal(
                            state, commit.topic(), commit.topicId(), commit.name())
                    .orElseGet(() -> TopicCommands.commit(state, commit));
        }
        if (command instanceof MoveCursor move) {
            return DelegationCommands.refusal(state, move.topic(), move.topicId(), move.name())
                    .orElseGet(() -> TopicCommands.move(state, move));
        }
        if (command instanceof OperationsCommand.DeleteCursor delete) {
            return DelegationCommands.refusal(
                            state, delete.topic(), delete.topicId(), delete.name())
                    .orElseGet(() -> TopicCommands.deleteCursor(state, delete));
        }
        throw unsupported(command);
    }

    private static Transition onSegments(
            ClusterMetadata state, MetadataCommand.OfSegments command) {
        if (command instanceof RemoveSegments remove) {
            return RetentionCommands.remove(state, remove, Long.MAX_VALUE);
        }
        if (command instanceof MetadataCommand.RemoveWithHoles remove) {
            return RetentionCommands.remove(state, remove.removal(), remove.holesFrom());
        }
        if (command instanceof SealReplicated seal) {
            return SegmentCommands.seal(state, seal);
        }
        if (command instanceof ChangeReplica
                || command instanceof OperationsCommand.DropReplica
                || command instanceof MetadataCommand.RestoreSegment) {
            return SegmentCommands.changeReplicas(state, command, 0);
        }
        if (command instanceof InGeneration compacted) {
            return SegmentCommands.changeReplicas(
                    state, compacted.change(), compacted.generation());
        }
        if (command instanceof RollOver rollOver) {
            return SegmentCommands.rollOver(state, rollOver, List.of());
        }
        if (command instanceof BeginSeal begin) {
            return SegmentCommands.beginSeal(state, begin);
        }
        if (command instanceof CompleteSeal complete) {
            return SegmentCommands.completeSeal(state, complete, List.of());
        }
        if (command instanceof MetadataCommand.SealWithSize sized) {
            return SegmentCommands.recordSize(apply(state, sized.seal()), sized);
        }
        if (command instanceof GiveUpSegment giveUp) {
            return LossCommands.giveUp(state, giveUp);
        }
        if (command instanceof CompactionCommand compaction) {
            return CompactionCommands.apply(state, compaction);
        }
        if (command instanceof TransactionChange change) {
            return TransactionChanges.apply(state, change);
        }
        if (command instanceof OpenSegmentsCommand.TakeOver takeOver) {
            return OpenSegmentsCommands.takeOver(state, takeOver);
        }
        if (command instanceof OpenSegmentsCommand.UseSegments use) {
            return OpenSegmentsCommands.use(state, use);
        }
        if (command instanceof UseSegment use) {
            return SegmentCommands.use(state, use);
        }
        throw unsupported(command);
    }

    private static Transition onRestore(ClusterMetadata state, RestoreCommand command) {
        if (command instanceof OperationsCommand.BeginRestore begin) {
            return RestoreCommands.begin(DelegationCommands.withoutUnusedTopic(state), begin);
        }
        if (command instanceof RestoreCommand.BeginTopicRestore begin) {
            return RestoreCommands.begin(state, begin);
        }
        if (command instanceof RestoreCommand.AbortRestore abort) {
            return RestoreCommands.abort(state, abort);
        }
        if (command instanceof OperationsCommand.StagePartition stage) {
            return RestoreCommands.stage(state, stage);
        }
        if (command instanceof OperationsCommand.FinishRestore finish) {
            return RestoreCommands.finish(state, finish);
        }
        throw unsupported(command);
    }

    private static IllegalStateException unsupported(MetadataCommand command) {
        return new IllegalStateException("unsupported command: " + command.getClass());
    }

    static Transition changed(ClusterMetadata next) {
        return new Transition(next, new Outcome.Applied(next.version(), true));
    }

    static Transition unchanged(ClusterMetadata state) {
        return new Transition(state, new Outcome.Applied(state.version(), false));
    }

    static Transition refused(
            ClusterMetadata state, RefusalCode code, Object expected, Object found) {
        return new Transition(
                state, new Outcome.Refused(code, String.valueOf(expected), String.valueOf(found)));
    }

    static Transition wrongState(ClusterMetadata state, Object expected, Object found) {
        return refused(state, RefusalCode.WRONG_STATE, expected, found);
    }

    /** Like {@link #refused}, as the result of a check that is empty if it passes. */
    static Optional<Transition> refusal(
            ClusterMetadata state, RefusalCode code, Object expected, Object found) {
        return Optional.of(refused(state, code, expected, found));
    }

    static void requireReplicas(int replicas) {
        if (replicas < 0 || replicas > ClusterMetadata.REPLICAS_MAX) {
            throw new IllegalArgumentException(
                    "the number of replicas must be between 1 and "
                            + ClusterMetadata.REPLICAS_MAX
                            + ", or 0 for the cluster default, got "
                            + replicas);
        }
    }
}
