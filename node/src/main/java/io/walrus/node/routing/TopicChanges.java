package io.walrus.node.routing;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.LeaderRotation;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.replica.UnreplicatedSegments;
import io.walrus.node.segment.NextLeader;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.task.Retry;
import io.walrus.node.task.Scheduler;
import io.walrus.node.upgrade.Upgrades;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicName;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Creates, deletes and configures topics in the metadata of the cluster. Any thread; nothing
 * blocks.
 */
final class TopicChanges {

    /** Less than a client waits for its reply. */
    private static final long ROLLOVER_MILLIS_MAX = 5_000;

    private static final long ROLLOVER_CHECK_MILLIS = 20;

    private final MetadataService metadata;
    private final Supplier<Set<Integer>> liveNodes;
    private final int topicsMax;
    private final Retry rolloverCheck;

    /** Creations in flight on this node, and the leader of the latest one. */
    private int creations;

    private int lastLeader;

    /** The topics that REGISTER is creating through this node, which count towards the limit. */
    private final Set<String> registering = ConcurrentHashMap.newKeySet();

    TopicChanges(
            MetadataService metadata,
            Supplier<Set<Integer>> liveNodes,
            int topicsMax,
            Scheduler scheduler) {
        this.rolloverCheck = Retry.every(scheduler, ROLLOVER_CHECK_MILLIS);
        this.topicsMax = topicsMax;
        this.metadata = metadata;
        this.liveNodes = liveNodes;
    }

    Set<Integer> liveNodes() {
        return liveNodes.get();
    }

    int topicsMax() {
        return topicsMax;
    }

    TopicAdmin admin() {
        return new TopicAdmin(metadata, liveNodes, this);
    }

    /**
     * Creates a topic; succeeds if it exists. A topic that this node still shows may just have been
     * deleted on another one, so the node first catches up with the metadata.
     */
    void register(String topic, Consumer<Reply> answer) {
        if (isKnown(topic)) {
            metadata.catchUp().thenAccept(isUpToDate -> registerKnown(topic, isUpToDate, answer));
        } else {
            create(topic, answer);
        }
    }

    private void registerKnown(String topic, boolean isUpToDate, Consumer<Reply> answer) {
        if (!isUpToDate) {
            answer.accept(Refusals.unreachable());
        } else if (isKnown(topic)) {
            answer.accept(Reply.ok());
        } else {
            create(topic, answer);
        }
    }

    /**
     * The limit is checked against the metadata on this node, so topics that other nodes create at
     * the same moment may exceed it.
     */
    Optional<Reply.Err> refusalToAdd(int partitions) {
        ClusterMetadata view = metadata.view();
        int count = view.topics().size();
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
                    new Reply.Err(
                            ErrorCode.AT_LIMIT,
                            "the cluster has %d topics and this node's limit is %d%s; delete some topics, or restart the node with a higher --topics-max"
                                    .formatted(count, topicsMax, counted)));
        }
        return liveNodes.get().isEmpty()
                ? Optional.of(new Reply.Err(ErrorCode.NO_LEADER, "no node is live yet; try again"))
                : Optional.empty();
    }

    private void create(String topic, Consumer<Reply> answer) {
        Optional<Reply.Err> refusal =
                registering.contains(topic) ? Optional.empty() : refusalToAdd(1);
        if (refusal.isPresent()) {
            answer.accept(refusal.get());
            return;
        }
        registering.add(topic);
        proposeWithLeader(leader -> creation(topic, leader))
                .whenComplete((outcome, failure) -> registering.remove(topic))
                .thenAccept(outcome -> answer.accept(registered(topic, outcome)));
    }

    private MetadataCommand creation(String topic, int leader) {
        ClusterMetadata view = metadata.view();
        Placement placement =
                ReplicaPlacement.first(
                        view, view.inheritedReplicas(topic), leader, liveNodes.get());
        return new MetadataCommand.CreateTopic(topic, placement);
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
        Set<Integer> live = liveNodes.get();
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

    private Reply registered(String topic, Outcome outcome) {
        String ifUnknown = "the topic may have been created, and it is safe to repeat the request";
        if (outcome.isApplied() || isKnown(topic)) {
            return Reply.ok();
        }
        return topic.length() > TopicName.LENGTH_MAX
                ? Refusals.ofNewFeature(outcome, ifUnknown)
                : Refusals.of(outcome, ifUnknown);
    }

    /** Deletes this topic, and not a later one of the same name. */
    void delete(TopicMetadata topic, Consumer<Reply> answer) {
        metadata.propose(new MetadataCommand.DeleteTopic(topic.name(), topic.id()))
                .thenAccept(outcome -> answer.accept(deleted(topic, outcome)));
    }

    private Reply deleted(TopicMetadata topic, Outcome outcome) {
        return outcome.isApplied() || !StoredTopic.of(topic).isIn(metadata.view())
                ? Reply.ok()
                : Refusals.of(
                        outcome, "the topic may have been deleted; check with 'walrus topic list'");
    }

    /** Sets the read rule of the shared cursor; takes effect when its owner sees the change. */
    void setReads(TopicMetadata topic, Command.Reads reads, Consumer<Reply> answer) {
        metadata.propose(
                        new MetadataCommand.SetReads(
                                topic.name(), topic.id(), ReadRule.of(reads.rule())))
                .thenAccept(
                        outcome ->
                                answer.accept(
                                        outcome.isApplied()
                                                ? Reply.ok()
                                                : Refusals.of(
                                                        outcome,
                                                        "it is safe to repeat the request")));
    }

    /** Sets how many replicas the topic's segments are to have. */
    void setReplicas(TopicMetadata topic, Command.Replicas set, Consumer<Reply> answer) {
        setReplicas(
                new MetadataCommand.SetReplicas(topic.name(), topic.id(), set.replicas()), answer);
    }

    /** The same for all topics that have no number of their own. */
    void setReplicas(Command.Factor set, Consumer<Reply> answer) {
        setReplicas(new MetadataCommand.SetReplicas("", 0, set.replicas()), answer);
    }

    private void setReplicas(MetadataCommand.SetReplicas set, Consumer<Reply> answer) {
        Upgrades.propose(metadata, set)
                .thenAccept(
                        outcome -> {
                            if (outcome.isApplied()) {
                                rolloverCheck
                                        .await(this::areAllReplicated, ROLLOVER_MILLIS_MAX)
                                        .thenRun(() -> answer.accept(Reply.ok()));
                            } else {
                                answer.accept(
                                        Refusals.of(outcome, "it is safe to repeat the request"));
                            }
                        });
    }

    /** Whether the leaders have rolled over, so that the client's next ack comes from two disks. */
    private boolean areAllReplicated() {
        ClusterMetadata view = metadata.view();
        return view.topics().values().stream()
                .noneMatch(topic -> UnreplicatedSegments.hasOne(view, topic));
    }

    private boolean isKnown(String topic) {
        return metadata.view().topic(topic).isPresent();
    }
}
