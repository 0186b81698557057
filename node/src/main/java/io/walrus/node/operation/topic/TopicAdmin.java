package io.walrus.node.operation.topic;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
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
    private final ChangeWarnings warnings;

    TopicAdmin(MetadataService metadata, TopicChanges changes, ChangeWarnings warnings) {
        this.metadata = metadata;
        this.changes = changes;
        this.warnings = warnings;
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
                topic.user(),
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
     * Creates a topic whose settings have the meaning that CONFIG gives them. Returns false, and
     * changes nothing, if it exists without something that was asked for.
     */
    public CompletionStage<Boolean> createEdited(NewTopic asked) {
        return find(asked.name())
                .thenCompose(
                        known -> {
                            try {
                                return known.isPresent()
                                        ? CompletableFuture.completedStage(
                                                matches(known.get(), asked))
                                        : createWithoutUpgrade(SettingsChange.edited(asked));
                            } catch (IllegalArgumentException invalid) {
                                return badRequest(invalid);
                            }
                        });
    }

    /** The client falls back to separate requests, which may need a lower feature level. */
    private CompletionStage<Boolean> createWithoutUpgrade(NewTopic topic) {
        int level = metadata.view().featureLevel();
        if (level < FeatureLevel.RECORDS) {
            return Refusals.failed(
                    ErrorCode.UNSUPPORTED,
                    "CREATE needs feature level %d, but the cluster is at level %d; use REGISTER"
                            .formatted(FeatureLevel.RECORDS, level));
        }
        CompletionStage<Boolean> created =
                create(topic, SettingsChange.ofNewTopic(topic.settings()));
        return topic.replicas() == 0
                ? created
                : created.thenCompose(isNew -> changes.awaitReplicas().thenApply(set -> isNew));
    }

    private boolean matches(TopicMetadata topic, NewTopic asked) {
        return topic.partitions() >= asked.partitions()
                && (asked.replicas() == 0 || asked.replicas() == topic.replicas())
                && (asked.retention().isEmpty() || asked.retention().equals(topic.retention()))
                && SettingsChange.editing(metadata.view(), topic, asked.settings()).isEmpty();
    }

    /**
     * Raises the number of a topic's partitions to {@code count}.
     *
     * @param assigned the placement of each new partition, or empty to leave them to the cluster
     */
    public CompletionStage<Void> grow(
            String topic, int count, List<Placement> assigned, String user) {
        try {
            requireBetween("partitions", 1, count, TopicName.PARTITIONS_MAX);
        } catch (IllegalArgumentException invalid) {
            return badRequest(invalid);
        }
        return grow(topic, count, assigned, user, ATTEMPTS_MAX).thenAccept(done -> {});
    }

    /** Creates the topic, or adds partitions if it exists. */
    public CompletionStage<Void> setPartitions(String topic, int count, String user) {
        // A single partition needs no new feature level, so it leaves a downgrade possible.
        CompletionStage<Boolean> isComplete =
                count == 1
                        ? changes.register(topic, user).thenApply(done -> false)
                        : create(new NewTopic(topic, count, 0).chargedTo(user));
        return isComplete.thenCompose(
                done ->
                        done
                                ? CompletableFuture.completedStage(null)
                                : grow(topic, count, List.of(), user));
    }

    private CompletionStage<Boolean> grow(
            String topic, int count, List<Placement> assigned, String user, int attemptsLeft) {
        if (attemptsLeft == 0) {
            return contended(topic);
        }
        return find(topic)
                .thenCompose(
                        known ->
                                known.isEmpty()
                                        ? Refusals.failed(Reply.Err.unknownTopic(topic))
                                        : grow(known.get(), count, assigned, user, attemptsLeft));
    }

    private CompletionStage<Boolean> grow(
            TopicMetadata topic,
            int count,
            List<Placement> assigned,
            String user,
            int attemptsLeft) {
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
        warnings.log(metadata.view(), topic.name(), EndedGuarantee.ofPartitions(topic, count));
        return propose(
                added,
                topic.replicas(),
                metadata.view().partitionsOf(topic.name()),
                assigned,
                user,
                placements ->
                        new AddPartitions(topic.name(), topic.id(), topic.partitions(), placements),
                () -> grow(topic.name(), count, assigned, user, attemptsLeft - 1));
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
            String user,
            Function<List<Placement>, MetadataCommand> command,
            Supplier<CompletionStage<Boolean>> ifOutdated) {
        Optional<RefusedException> refusal = changes.refusalToAdd(added, user);
        if (refusal.isPresent()) {
            return CompletableFuture.failedStage(refusal.get());
        }
        IntFunction<List<Placement>> spread = leader -> spread(replicas, leader, added, existing);
        CompletionStage<Outcome> proposed =
                assigned.isEmpty()
                        ? changes.proposeWithLeader(
                                leader ->
                                        changes.charged(user, command.apply(spread.apply(leader))))
                        : Upgrades.propose(
                                metadata, changes.charged(user, command.apply(assigned)));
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

    private List<Placement> spread(
            int replicas, int leader, int count, List<TopicMetadata> existing) {
        List<Placement> placed =
                ReplicaPlacement.spread(
                        metadata.view(), replicas, leader, count, changes.liveNodes(), existing);
        return placed.stream().map(one -> changes.filledUp(one, replicas)).toList();
    }
}
