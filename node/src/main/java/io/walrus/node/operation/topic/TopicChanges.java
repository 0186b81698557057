package io.walrus.node.operation.topic;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.LeaderRotation;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.WithinShare;
import io.walrus.metadata.internal.InternalCommands;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.segment.NextLeader;
import io.walrus.node.segment.QueueLeaders;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.replica.UnreplicatedSegments;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits.Usages;
import io.walrus.node.task.Retry;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Shares;
import io.walrus.node.task.SickNodes;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Creates, deletes and configures topics in the metadata of the cluster. Any thread; nothing
 * blocks.
 */
public final class TopicChanges {

    /** Less than a client waits for its reply. */
    private static final long ROLLOVER_MILLIS_MAX = 5_000;

    private static final long ROLLOVER_CHECK_MILLIS = 20;

    static final String IF_UNKNOWN = "it is safe to repeat the request";

    private final MetadataService metadata;
    private final Supplier<Set<Integer>> liveNodes;
    private final SickNodes sickNodes;
    private final int topicsMax;
    private final Retry rolloverCheck;
    private final ChangeWarnings warnings;

    /** Creations in flight on this node, and the leader of the latest one. */
    private int creations;

    private int lastLeader;

    /** The topics that REGISTER is creating through this node, which count towards the limit. */
    private final Set<String> registering = ConcurrentHashMap.newKeySet();

    /** The partitions of each user in one version of the metadata. */
    private record Census(long version, Map<String, Long> byCreator) {}

    private volatile Census census = new Census(-1, Map.of());

    public TopicChanges(
            MetadataService metadata,
            Supplier<Set<Integer>> liveNodes,
            SickNodes sickNodes,
            int topicsMax,
            Scheduler scheduler,
            ChangeWarnings warnings) {
        this.warnings = warnings;
        this.rolloverCheck = Retry.every(scheduler, ROLLOVER_CHECK_MILLIS);
        this.topicsMax = topicsMax;
        this.metadata = metadata;
        this.liveNodes = liveNodes;
        this.sickNodes = sickNodes;
    }

    public Set<Integer> liveNodes() {
        return liveNodes.get();
    }

    public int topicsMax() {
        return topicsMax;
    }

    public TopicAdmin admin() {
        return new TopicAdmin(metadata, this, warnings);
    }

    /**
     * Creates a topic; succeeds if it exists. A topic that this node still shows may just have been
     * deleted on another one, so the node first catches up with the metadata.
     */
    public CompletionStage<Void> register(String topic, String user) {
        return isKnown(topic)
                ? Refusals.caughtUp(metadata)
                        .thenCompose(
                                current ->
                                        isKnown(topic)
                                                ? CompletableFuture.completedStage(null)
                                                : create(topic, user))
                : create(topic, user);
    }

    /**
     * The limit is checked against the metadata on this node, so topics that other nodes create at
     * the same moment may exceed it.
     */
    public Optional<RefusedException> refusalToAdd(int partitions, String user) {
        ClusterMetadata view = metadata.view();
        int count = TopicKind.countedIn(view);
        if (partitions > topicsMax - count - registering.size()) {
            count += (int) registering.stream().filter(name -> view.topic(name).isEmpty()).count();
        }
        if (partitions > topicsMax - count) {
            String counted =
                    partitions == 1
                            ? ""
                            : ", which leaves no room for %d partitions, as each counts as a topic"
                                    .formatted(partitions);
            return Optional.of(
                    new RefusedException(
                            ErrorCode.AT_LIMIT,
                            "the cluster has %d topics and this node's limit is %d%s; delete some topics, or restart the node with a higher --topics-max"
                                    .formatted(count, topicsMax, counted)));
        }
        Optional<String> excess = excessOf(view, user, partitions);
        if (excess.isPresent()) {
            return excess.map(why -> new RefusedException(ErrorCode.AT_LIMIT, why));
        }
        return liveNodes.get().isEmpty()
                ? Optional.of(Reason.NO_LIVE_NODE.refusal("no node is live yet; try again"))
                : Optional.empty();
    }

    /** The metadata decides this again, but a refusal here costs no proposal. */
    private Optional<String> excessOf(ClusterMetadata view, String user, int added) {
        int used = TopicKind.countedIn(view) + added;
        if (user.equals(Shares.EXEMPT)
                || view.featureLevel() < FeatureLevel.OWNERSHIP
                || WithinShare.allows(used, topicsMax - used)) {
            return Optional.empty();
        }
        Census known = census;
        if (known.version() != view.version()) {
            known =
                    new Census(
                            view.version(),
                            view.topics().values().stream()
                                    .collect(
                                            Collectors.groupingBy(
                                                    TopicMetadata::creator,
                                                    Collectors.counting())));
            census = known;
        }
        return Shares.refusal(
                Limit.TOPICS,
                user,
                known.byCreator().getOrDefault(user, 0L) + added,
                topicsMax - used);
    }

    MetadataCommand charged(String user, MetadataCommand creation) {
        return WithinShare.of(metadata.view(), user, topicsMax, creation);
    }

    private CompletionStage<Void> create(String topic, String user) {
        Optional<RefusedException> refusal =
                registering.contains(topic) ? Optional.empty() : refusalToAdd(1, user);
        if (refusal.isPresent()) {
            return CompletableFuture.failedStage(refusal.get());
        }
        registering.add(topic);
        return proposeWithLeader(leader -> charged(user, creation(topic, leader)))
                .whenComplete((value, failure) -> registering.remove(topic))
                .thenCompose(outcome -> registered(topic, outcome));
    }

    private MetadataCommand creation(String topic, int nextInRotation) {
        ClusterMetadata view = metadata.view();
        Set<Integer> live = liveNodes();
        int leader = QueueLeaders.preferred(view, topic, live).orElse(nextInRotation);
        Placement placement =
                ReplicaPlacement.first(view, view.inheritedReplicas(topic), leader, live);
        return new MetadataCommand.CreateTopic(
                topic, filledUp(placement, view.inheritedReplicas(topic)));
    }

    /** Adds slow nodes as followers if too few others are live; 0 asks for the default number. */
    Placement filledUp(Placement placed, int replicas) {
        return ReplicaPlacement.filledUp(
                placed, metadata.view().replicasOf(replicas), sickNodes.followers());
    }

    /**
     * Proposes the command that the next leader in rotation gives, and chooses again if it drains.
     */
    CompletionStage<Outcome> proposeWithLeader(IntFunction<MetadataCommand> command) {
        return NextLeader.chosen(metadata, () -> createOnce(command));
    }

    private CompletionStage<Outcome> createOnce(IntFunction<MetadataCommand> command) {
        OptionalInt leader = beginCreation();
        if (leader.isEmpty()) {
            return CompletableFuture.completedStage(
                    new Outcome.Refused(
                            RefusalCode.NO_LEADER, "a node that accepts new topics", "none"));
        }
        return Upgrades.propose(metadata, command.apply(leader.getAsInt()))
                .thenApply(
                        outcome -> {
                            endCreation();
                            return outcome;
                        });
    }

    /** The next leader in rotation, counting creations that are still in flight. */
    private synchronized OptionalInt beginCreation() {
        Set<Integer> live = sickNodes.withRoom(liveNodes());
        OptionalInt leader =
                creations == 0
                        ? LeaderRotation.initial(metadata.view(), live)
                        : LeaderRotation.next(lastLeader, live);
        if (leader.isPresent()) {
            creations++;
            lastLeader = leader.getAsInt();
        }
        return leader;
    }

    private synchronized void endCreation() {
        creations--;
    }

    private CompletionStage<Void> registered(String topic, Outcome outcome) {
        String ifUnknown = "the topic may have been created, and " + IF_UNKNOWN;
        if (outcome.isApplied() || isKnown(topic)) {
            return CompletableFuture.completedStage(null);
        }
        return Refusals.failed(
                topic.length() > TopicName.LENGTH_MAX
                        ? Refusals.ofNewFeature(outcome, ifUnknown)
                        : Refusals.of(outcome, ifUnknown));
    }

    /** Deletes this topic, and not a later one of the same name. */
    public CompletionStage<Void> delete(TopicMetadata topic) {
        EndedGuarantee.logRemoval(EndedGuarantee.ofDeletion(topic));
        return Refusals.applied(
                        metadata.propose(new MetadataCommand.DeleteTopic(topic.name(), topic.id())),
                        "the topic may have been deleted; check with 'walrus topic list'")
                .exceptionallyCompose(
                        failure ->
                                StoredTopic.of(topic).isIn(metadata.view())
                                        ? CompletableFuture.failedStage(failure)
                                        : CompletableFuture.completedStage(null));
    }

    /** Sets the read rule of the shared cursor; takes effect when its owner sees the change. */
    public CompletionStage<Void> setReads(TopicMetadata topic, ReadRule rule) {
        return apply(List.of(new MetadataCommand.SetReads(topic.name(), topic.id(), rule)));
    }

    public CompletionStage<Void> dropKeyIndex(TopicMetadata topic) {
        return change(
                topic,
                (view, latest) ->
                        List.of(
                                new InternalCommands.DropKeyIndex(
                                        latest.name(), latest.id(), latest.keys().indexDrops())));
    }

    /** Applies the edits of CONFIG to the latest settings, which another node may have changed. */
    public CompletionStage<Void> configure(TopicMetadata topic, Map<String, String> edits) {
        if (topic.isInternal()) {
            return Refusals.failed(
                    ErrorCode.BAD_REQUEST,
                    "internal topics are neither compressed nor compacted, got " + topic.name());
        }
        return change(topic, (view, latest) -> SettingsChange.editing(view, latest, edits));
    }

    /** Sets how much of a topic is kept; without a rule, the cluster default applies. */
    public CompletionStage<Void> setRetention(TopicMetadata topic, Optional<RetentionRule> rule) {
        return change(topic, (view, latest) -> SettingsChange.keeping(view, latest, rule));
    }

    private CompletionStage<Void> change(
            TopicMetadata topic,
            BiFunction<ClusterMetadata, TopicMetadata, List<MetadataCommand>> plan) {
        return Refusals.caughtUp(metadata).thenCompose(current -> changeLatest(topic, plan));
    }

    private CompletionStage<Void> changeLatest(
            TopicMetadata asked,
            BiFunction<ClusterMetadata, TopicMetadata, List<MetadataCommand>> plan) {
        ClusterMetadata view = metadata.view();
        Optional<TopicMetadata> topic = StoredTopic.of(asked).knownIn(view);
        if (topic.isEmpty()) {
            return Refusals.failed(Reply.Err.unknownTopic(asked.name()));
        }
        List<MetadataCommand> commands;
        try {
            commands = plan.apply(view, topic.get());
        } catch (IllegalArgumentException invalid) {
            return TopicAdmin.badRequest(invalid);
        }
        return apply(commands);
    }

    private CompletionStage<Void> apply(List<MetadataCommand> commands) {
        warnings.log(metadata.view(), commands);
        CompletionStage<Void> applied = CompletableFuture.completedStage(null);
        for (MetadataCommand command : commands) {
            applied = applied.thenCompose(before -> propose(command));
        }
        return applied;
    }

    /** The verbs that are older than partitions keep their error code for a missing feature. */
    private CompletionStage<Void> propose(MetadataCommand command) {
        CompletionStage<Outcome> proposed = Upgrades.propose(metadata, command);
        return command instanceof PartitionCommand
                ? Refusals.appliedNewFeature(proposed, IF_UNKNOWN)
                : Refusals.applied(proposed, IF_UNKNOWN);
    }

    /** The same for all topics that have no rule of their own. */
    public CompletionStage<Void> setDefaultRetention(RetentionRule rule) {
        return apply(List.of(new MetadataCommand.SetRetention("", 0, Optional.of(rule))));
    }

    /** Sets how many replicas the topic's segments are to have. */
    public CompletionStage<Void> setReplicas(TopicMetadata topic, int replicas) {
        return setReplicas(new MetadataCommand.SetReplicas(topic.name(), topic.id(), replicas));
    }

    /** The same for all topics that have no number of their own. */
    public CompletionStage<Void> setDefaultReplicas(int replicas) {
        return setReplicas(new MetadataCommand.SetReplicas("", 0, replicas));
    }

    private CompletionStage<Void> setReplicas(MetadataCommand.SetReplicas set) {
        return apply(List.of(set)).thenCompose(applied -> awaitReplicas());
    }

    CompletionStage<Void> awaitReplicas() {
        return rolloverCheck.await(this::areAllReplicated, ROLLOVER_MILLIS_MAX);
    }

    /** Whether the leaders have rolled over, so that the client's next ack comes from two disks. */
    private boolean areAllReplicated() {
        ClusterMetadata view = metadata.view();
        return StateReplicas.areSet(view)
                && view.topics().values().stream()
                        .noneMatch(topic -> UnreplicatedSegments.hasOne(view, topic));
    }

    private boolean isKnown(String topic) {
        return metadata.view().topic(topic).isPresent();
    }

    /** Adds the use of the limits on topics and their named cursors. */
    public void measure(Usages usages) {
        ClusterMetadata view = metadata.view();
        usages.add(Limit.TOPICS, (double) TopicKind.countedIn(view) / topicsMax);
        for (TopicMetadata topic : view.topics().values()) {
            int cursors = topic.namedCursors().size();
            if (cursors > 0 && !topic.isInternal()) {
                usages.add(
                        Limit.NAMED_CURSORS,
                        (double) cursors / ClusterMetadata.NAMED_CURSORS_MAX,
                        topic.name());
            }
        }
    }
}
