package io.walrus.node.operation.topic;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.PartitionCommand.AddPartitions;
import io.walrus.metadata.PartitionCommand.CreatePartitionedTopic;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicName;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Creates topics with several partitions or with settings, and adds partitions to them. Each change
 * is atomic. Any thread may call; nothing blocks.
 */
public final class TopicAdmin {

    /** Each further attempt means that another request changed the topic at the same moment. */
    private static final int ATTEMPTS_MAX = 5;

    private final MetadataService metadata;
    private final TopicChanges changes;

    TopicAdmin(MetadataService metadata, TopicChanges changes) {
        this.metadata = metadata;
        this.changes = changes;
    }

    /** Creates a topic. Returns false, and changes nothing, if it exists. */
    public CompletionStage<Boolean> create(NewTopic topic) {
        SortedMap<String, String> settings;
        try {
            settings = SettingsChange.ofNewTopic(topic.settings());
            requireBetween("partitions", 1, topic.partitions(), TopicName.PARTITIONS_MAX);
            requireBetween("replicas", 0, topic.replicas(), ClusterMetadata.REPLICAS_MAX);
        } catch (IllegalArgumentException invalid) {
            return badRequest(invalid);
        }
        return find(topic.name())
                .thenCompose(
                        known ->
                                known.isPresent()
                                        ? CompletableFuture.completedStage(false)
                                        : create(topic, settings));
    }

    private CompletionStage<Boolean> create(NewTopic topic, SortedMap<String, String> settings) {
        return propose(
                topic.partitions(),
                topic.replicas(),
                List.of(),
                topic.assigned(),
                placements ->
                        new CreatePartitionedTopic(
                                topic.name(),
                                placements,
                                topic.replicas(),
                                topic.retention(),
                                settings),
                () -> contended(topic.name()));
    }

    /**
     * Raises the number of a topic's partitions to {@code count}.
     *
     * @param assigned the placement of each new partition, or empty to leave them to the cluster
     */
    public CompletionStage<Void> grow(String topic, int count, List<Placement> assigned) {
        try {
            requireBetween("partitions", 1, count, TopicName.PARTITIONS_MAX);
        } catch (IllegalArgumentException invalid) {
            return badRequest(invalid);
        }
        return grow(topic, count, assigned, ATTEMPTS_MAX).thenAccept(done -> {});
    }

    /** Creates the topic, or adds partitions if it exists. */
    public CompletionStage<Void> setPartitions(String topic, int count) {
        // A single partition needs no new feature level, so it leaves a downgrade possible.
        CompletionStage<Boolean> isComplete =
                count == 1
                        ? changes.register(topic).thenApply(done -> false)
                        : create(new NewTopic(topic, count, 0));
        return isComplete.thenCompose(
                done ->
                        done
                                ? CompletableFuture.completedStage(null)
                                : grow(topic, count, List.of()));
    }

    private CompletionStage<Boolean> grow(
            String topic, int count, List<Placement> assigned, int attemptsLeft) {
        if (attemptsLeft == 0) {
            return contended(topic);
        }
        return find(topic)
                .thenCompose(
                        known ->
                                known.isEmpty()
                                        ? Refusals.failed(Reply.Err.unknownTopic(topic))
                                        : grow(known.get(), count, assigned, attemptsLeft));
    }

    private CompletionStage<Boolean> grow(
            TopicMetadata topic, int count, List<Placement> assigned, int attemptsLeft) {
        int added = count - topic.partitions();
        if (added == 0) {
            return CompletableFuture.completedStage(false);
        }
        if (added < 0) {
            return CompletableFuture.failedStage(
                    Reason.FEWER_PARTITIONS.refusal(
                            "topic %s has %d partitions and their number can only grow, got %d; to have fewer, create a new topic"
                                    .formatted(topic.name(), topic.partitions(), count)));
        }
        if (!assigned.isEmpty() && assigned.size() != added) {
            return contended(topic.name());
        }
        EndedGuarantee.log(EndedGuarantee.ofPartitions(topic, count));
        return propose(
                added,
                topic.replicas(),
                metadata.view().partitionsOf(topic.name()),
                assigned,
                placements ->
                        new AddPartitions(topic.name(), topic.id(), topic.partitions(), placements),
                () -> grow(topic.name(), count, assigned, attemptsLeft - 1));
    }

    /** Catches up first, because another node may just have created, grown or deleted the topic. */
    private CompletionStage<Optional<TopicMetadata>> find(String topic) {
        if (!TopicName.isValid(topic) || !TopicKind.of(topic).mayHavePartitions()) {
            return Refusals.failed(
                    ErrorCode.BAD_TOPIC,
                    "a topic's name must be 1-249 characters from A-Z a-z 0-9 . _ -, and must not be . or .. or start with __group.<number>.");
        }
        return Refusals.caughtUp(metadata).thenApply(current -> metadata.view().topic(topic));
    }

    /**
     * Returns whether the command changed anything.
     *
     * @param ifOutdated continues if another request has grown or deleted the topic meanwhile
     */
    private CompletionStage<Boolean> propose(
            int added,
            int replicas,
            List<TopicMetadata> existing,
            List<Placement> assigned,
            Function<List<Placement>, MetadataCommand> command,
            Supplier<CompletionStage<Boolean>> ifOutdated) {
        Optional<RefusedException> refusal = changes.refusalToAdd(added);
        if (refusal.isPresent()) {
            return CompletableFuture.failedStage(refusal.get());
        }
        IntFunction<List<Placement>> spread =
                leader ->
                        ReplicaPlacement.spread(
                                metadata.view(),
                                replicas,
                                leader,
                                added,
                                changes.liveNodes(),
                                existing);
        CompletionStage<Outcome> proposed =
                assigned.isEmpty()
                        ? changes.proposeWithLeader(leader -> command.apply(spread.apply(leader)))
                        : Upgrades.propose(metadata, command.apply(assigned));
        return proposed.thenCompose(
                outcome -> isOutdated(outcome) ? ifOutdated.get() : resultOf(outcome));
    }

    private static boolean isOutdated(Outcome outcome) {
        return outcome instanceof Outcome.Refused refused
                && (refused.code() == RefusalCode.WRONG_STATE
                        || refused.code() == RefusalCode.UNKNOWN_TOPIC);
    }

    private static CompletionStage<Boolean> resultOf(Outcome outcome) {
        return outcome instanceof Outcome.Applied applied
                ? CompletableFuture.completedStage(applied.changed())
                : Refusals.failed(Refusals.ofNewFeature(outcome, TopicChanges.IF_UNKNOWN));
    }

    private static CompletionStage<Boolean> contended(String topic) {
        return Refusals.failed(
                ErrorCode.BUSY, "other requests keep changing topic " + topic + "; try again");
    }

    private static void requireBetween(String what, int min, int count, int max) {
        if (count < min || count > max) {
            throw new IllegalArgumentException(
                    "the number of %s must be between %d and %d, got %d"
                            .formatted(what, min, max, count));
        }
    }

    static <T> CompletionStage<T> badRequest(IllegalArgumentException invalid) {
        return Refusals.failed(ErrorCode.BAD_REQUEST, String.valueOf(invalid.getMessage()));
    }
}
