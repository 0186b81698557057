package io.walrus.node.routing;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.PartitionCommand.AddPartitions;
import io.walrus.metadata.PartitionCommand.CreatePartitionedTopic;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicName;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.segment.Refusals;
import io.walrus.node.upgrade.Upgrades;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Creates topics with several partitions or with settings, and adds partitions to them. Each change
 * is atomic. Any thread may call; nothing blocks, and the stages never fail.
 */
public final class TopicAdmin {

    /** Each further attempt means that another request changed the topic at the same moment. */
    private static final int ATTEMPTS_MAX = 5;

    private static final String IF_UNKNOWN = "it is safe to repeat the request";

    /** What became of a request. */
    public enum Status {
        /** The topic was created, or has more partitions now. */
        CHANGED,
        /** The topic already existed, or already had that many partitions. */
        EXISTED,
        /** The topic has more partitions than were requested. */
        FEWER,
        /** The reply gives the reason. */
        FAILED
    }

    /** The status of a request, and the reply that a native client gets for it. */
    public record Result(Status status, Reply reply) {
        private static final Result CHANGED = new Result(Status.CHANGED, Reply.ok());
        private static final Result EXISTED = new Result(Status.EXISTED, Reply.ok());

        private static Result failed(Reply.Err err) {
            return new Result(Status.FAILED, err);
        }
    }

    private final MetadataService metadata;
    private final Supplier<Set<Integer>> liveNodes;
    private final TopicChanges changes;

    TopicAdmin(MetadataService metadata, Supplier<Set<Integer>> liveNodes, TopicChanges changes) {
        this.metadata = metadata;
        this.liveNodes = liveNodes;
        this.changes = changes;
    }

    /**
     * Creates a topic, and leaves an existing one unchanged.
     *
     * @param replicas the target number of replicas, or 0 for the cluster default
     * @param retention the retention rule, or empty for the cluster default
     */
    public CompletionStage<Result> create(
            String topic,
            int partitions,
            int replicas,
            Optional<RetentionRule> retention,
            Map<String, String> settings) {
        return create(topic, partitions, replicas, retention, settings, List.of());
    }

    /**
     * As the other overload, on nodes that the client has chosen.
     *
     * @param assigned the placement of each partition, or empty to leave them to the cluster
     */
    public CompletionStage<Result> create(
            String topic,
            int partitions,
            int replicas,
            Optional<RetentionRule> retention,
            Map<String, String> settings,
            List<Placement> assigned) {
        SortedMap<String, String> checked;
        try {
            checked = TopicSettings.checked(settings);
            requireBetween("partitions", 1, partitions, TopicName.PARTITIONS_MAX);
            requireBetween("replicas", 0, replicas, ClusterMetadata.REPLICAS_MAX);
        } catch (IllegalArgumentException invalid) {
            return badRequest(invalid);
        }
        return afterCatchingUp(
                topic,
                () ->
                        metadata.view().topic(topic).isPresent()
                                ? done(Result.EXISTED)
                                : propose(
                                        partitions,
                                        replicas,
                                        List.of(),
                                        assigned,
                                        placements ->
                                                new CreatePartitionedTopic(
                                                        topic,
                                                        placements,
                                                        replicas,
                                                        retention,
                                                        checked),
                                        () -> done(Result.failed(contended(topic)))));
    }

    /** Raises the number of a topic's partitions to {@code count}. */
    public CompletionStage<Result> grow(String topic, int count) {
        return grow(topic, count, List.of());
    }

    /**
     * As the other overload, on nodes that the client has chosen.
     *
     * @param assigned the placement of each new partition, or empty to leave them to the cluster
     */
    public CompletionStage<Result> grow(String topic, int count, List<Placement> assigned) {
        try {
            requireBetween("partitions", 1, count, TopicName.PARTITIONS_MAX);
        } catch (IllegalArgumentException invalid) {
            return badRequest(invalid);
        }
        return grow(topic, count, assigned, ATTEMPTS_MAX);
    }

    /** Answers PARTS: creates the topic, or adds partitions if it exists. */
    CompletionStage<Reply> setPartitions(String topic, int count) {
        if (count == 1) {
            // This needs no new feature level, so it leaves a downgrade possible.
            var registered = new CompletableFuture<Reply>();
            changes.register(topic, registered::complete);
            return registered.thenCompose(
                    reply ->
                            reply instanceof Reply.Ok
                                    ? grow(topic, count).thenApply(Result::reply)
                                    : registered);
        }
        return create(topic, count, 0, Optional.empty(), Map.of())
                .thenCompose(
                        created ->
                                created.status() == Status.EXISTED
                                        ? grow(topic, count)
                                        : done(created))
                .thenApply(Result::reply);
    }

    private CompletionStage<Result> grow(
            String topic, int count, List<Placement> assigned, int attemptsLeft) {
        return attemptsLeft == 0
                ? done(Result.failed(contended(topic)))
                : afterCatchingUp(
                        topic,
                        () ->
                                metadata.view()
                                        .topic(topic)
                                        .map(known -> grow(known, count, assigned, attemptsLeft))
                                        .orElseGet(
                                                () ->
                                                        done(
                                                                Result.failed(
                                                                        Reply.Err.unknownTopic(
                                                                                topic)))));
    }

    private CompletionStage<Result> grow(
            TopicMetadata topic, int count, List<Placement> assigned, int attemptsLeft) {
        if (count == topic.partitions()) {
            return done(Result.EXISTED);
        }
        if (count < topic.partitions()) {
            String message =
                    "topic %s has %d partitions and their number can only grow, got %d; to have fewer, create a new topic"
                            .formatted(topic.name(), topic.partitions(), count);
            return done(new Result(Status.FEWER, new Reply.Err(ErrorCode.BAD_REQUEST, message)));
        }
        int added = count - topic.partitions();
        if (!assigned.isEmpty() && assigned.size() != added) {
            return done(Result.failed(contended(topic.name())));
        }
        return propose(
                added,
                topic.replicas(),
                metadata.view().partitionsOf(topic.name()),
                assigned,
                placements ->
                        new AddPartitions(topic.name(), topic.id(), topic.partitions(), placements),
                () -> grow(topic.name(), count, assigned, attemptsLeft - 1));
    }

    /** Another node may just have created, grown or deleted the topic. */
    private CompletionStage<Result> afterCatchingUp(
            String topic, Supplier<CompletionStage<Result>> next) {
        if (!TopicName.isValid(topic) || !TopicKind.of(topic).mayHavePartitions()) {
            return done(
                    Result.failed(
                            new Reply.Err(
                                    ErrorCode.BAD_TOPIC,
                                    "a topic's name must be 1-249 characters from A-Z a-z 0-9 . _ -, and must not be . or .. or start with __group.<number>.")));
        }
        return metadata.catchUp()
                .thenCompose(
                        isUpToDate ->
                                isUpToDate
                                        ? next.get()
                                        : done(Result.failed(Refusals.unreachable())))
                .exceptionally(failure -> Result.failed(Refusals.of(failure)));
    }

    /**
     * @param ifOutdated continues if another request has grown or deleted the topic meanwhile
     */
    private CompletionStage<Result> propose(
            int added,
            int replicas,
            List<TopicMetadata> existing,
            List<Placement> assigned,
            Function<List<Placement>, MetadataCommand> command,
            Supplier<CompletionStage<Result>> ifOutdated) {
        Optional<Reply.Err> refusal = changes.refusalToAdd(added);
        if (refusal.isPresent()) {
            return done(Result.failed(refusal.get()));
        }
        IntFunction<List<Placement>> spread =
                leader ->
                        ReplicaPlacement.spread(
                                metadata.view(),
                                replicas,
                                leader,
                                added,
                                liveNodes.get(),
                                existing);
        CompletionStage<Outcome> proposed =
                assigned.isEmpty()
                        ? changes.proposeWithLeader(leader -> command.apply(spread.apply(leader)))
                        : Upgrades.propose(metadata, command.apply(assigned));
        return proposed.thenCompose(
                outcome -> isOutdated(outcome) ? ifOutdated.get() : done(resultOf(outcome)));
    }

    private static boolean isOutdated(Outcome outcome) {
        return outcome instanceof Outcome.Refused refused
                && (refused.code() == RefusalCode.WRONG_STATE
                        || refused.code() == RefusalCode.UNKNOWN_TOPIC);
    }

    private static Result resultOf(Outcome outcome) {
        if (outcome instanceof Outcome.Applied applied) {
            return applied.changed() ? Result.CHANGED : Result.EXISTED;
        }
        return Result.failed(Refusals.ofNewFeature(outcome, IF_UNKNOWN));
    }

    private static Reply.Err contended(String topic) {
        return new Reply.Err(
                ErrorCode.BUSY, "other requests keep changing topic " + topic + "; try again");
    }

    private static void requireBetween(String what, int min, int count, int max) {
        if (count < min || count > max) {
            throw new IllegalArgumentException(
                    "the number of %s must be between %d and %d, got %d"
                            .formatted(what, min, max, count));
        }
    }

    private static CompletionStage<Result> badRequest(IllegalArgumentException invalid) {
        return done(
                Result.failed(
                        new Reply.Err(
                                ErrorCode.BAD_REQUEST, String.valueOf(invalid.getMessage()))));
    }

    private static CompletionStage<Result> done(Result result) {
        return CompletableFuture.completedStage(result);
    }
}
