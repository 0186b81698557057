package io.walrus.node.adapter.verb;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GiveUpSegment;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.Loss;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.segment.AbandonedSegments;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicName;
import io.walrus.report.MissingSegments;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists missing segments, and records an operator's decision to give them up. Any thread may call;
 * nothing blocks.
 */
public final class Losses implements VerbTable.Feature {
    private static final System.Logger LOG = System.getLogger(Losses.class.getName());
    private static final int LISTED_MAX = 1_000;
    private static final int PROPOSALS_MAX = 256;
    private static final CompletionStage<Void> DONE = CompletableFuture.completedStage(null);
    private static final String REPEAT = "it is safe to run 'walrus cluster accept-loss' again";

    private record Lost(TopicMetadata topic, SegmentMetadata segment) {
        MetadataCommand giveUp(boolean isSkipped) {
            return new GiveUpSegment(
                    new SegmentId(topic.name(), segment.number()), topic.id(), isSkipped);
        }

        Optional<MetadataCommand> emptySeal(ClusterMetadata view) {
            return AbandonedSegments.emptySeal(view, topic, segment);
        }
    }

    private final MetadataService metadata;

    public Losses(MetadataService metadata) {
        this.metadata = metadata;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.unrouted(
                LossCommand.class,
                (it, isPeer) -> Refusals.caughtUp(metadata).thenCompose(current -> answer(it)));
    }

    private CompletionStage<Reply> answer(LossCommand command) {
        ClusterMetadata view = metadata.view();
        List<Lost> lost = lostIn(view, command.topics());
        Reply listing = listing(view, lost);
        if (!(command instanceof LossCommand.GiveUp giveUp) || lost.isEmpty()) {
            return CompletableFuture.completedStage(listing);
        }
        if (lost.size() > giveUp.segmentsMax()) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST,
                    "expected at most %d missing segments, found %d; nothing was given up, so review them and try again"
                            .formatted(giveUp.segmentsMax(), lost.size()));
        }
        return record(lost, true).thenApply(recorded -> listing);
    }

    /**
     * Lets the removal of a node record what it gives up. Without the feature level, even a safe
     * removal could be taken for the decision to give up what the node's earlier store held. The
     * stage completes normally if a member is too old, because the removal must still work.
     */
    public CompletionStage<Void> beforeRemoval(int nodeId, boolean isForced) {
        ClusterMetadata view = metadata.view();
        boolean losesEntries =
                isForced
                        && view.node(nodeId)
                                .filter(node -> !view.onlyAt(nodeId, node.storeId()).isEmpty())
                                .isPresent();
        return losesEntries || !missingOn(view, nodeId).isEmpty()
                ? Upgrades.requireForRemoval(metadata).thenAccept(outcome -> {})
                : DONE;
    }

    /**
     * Gives up the missing segments that had a replica on a node that is removed by force. The
     * removal itself covers only the node's current store, and only at the feature level.
     */
    public CompletionStage<Reply> giveUpThoseOf(int nodeId) {
        List<Lost> lost = missingOn(metadata.view(), nodeId);
        return (lost.isEmpty() ? DONE : record(lost, false))
                .thenApply(recorded -> Reply.ok())
                .exceptionally(
                        failure -> {
                            Reply.Err err = Refusals.of(failure);
                            if (err.code() != ErrorCode.UNSUPPORTED) {
                                return err;
                            }
                            // A removal has to work before an upgrade too.
                            LOG.log(
                                    System.Logger.Level.WARNING,
                                    "Removing node {0}: {1}",
                                    nodeId,
                                    err.message());
                            return Reply.ok();
                        });
    }

    private static List<Lost> missingOn(ClusterMetadata view, int nodeId) {
        return lostAmong(view, view.topics().values().stream())
                .filter(lost -> lost.segment().isMissing(view))
                .filter(lost -> lost.segment().replicas().contains(nodeId))
                .toList();
    }

    private static List<Lost> lostIn(ClusterMetadata view, String topics) {
        if (topics.equals(LossCommand.ALL)) {
            return lostAmong(view, view.topics().values().stream()).toList();
        }
        List<TopicMetadata> partitions =
                TopicName.hasPartition(topics)
                        ? view.topic(ClientRequests.storedName(topics)).stream().toList()
                        : view.partitionsOf(topics);
        if (partitions.isEmpty()) {
            throw new RefusedException(Reply.Err.unknownTopic(topics));
        }
        Stream<TopicMetadata> groups = partitions.stream().flatMap(one -> groupsOf(view, one));
        return lostAmong(view, Stream.concat(partitions.stream(), groups)).toList();
    }

    private static Stream<TopicMetadata> groupsOf(ClusterMetadata view, TopicMetadata partition) {
        return GroupTopic.namesIn(view, partition.id())
                .flatMap(
                        group -> view.topic(new GroupTopic(partition.id(), group).name()).stream());
    }

    /** The segments at which some reader stops. */
    private static Stream<Lost> lostAmong(ClusterMetadata view, Stream<TopicMetadata> topics) {
        return topics.flatMap(topic -> topic.segments().stream().map(one -> new Lost(topic, one)))
                .filter(lost -> lost.segment().isLost(view))
                .filter(lost -> !lost.segment().awaitsDivision(view))
                .filter(lost -> lost.segment().loss() != Loss.SKIPPED);
    }

    private CompletionStage<Void> record(List<Lost> lost, boolean isSkipped) {
        return Upgrades.require(metadata, FeatureLevel.RECOVERY)
                .thenCompose(
                        outcome -> {
                            if (Upgrades.lacksLevel(outcome)) {
                                return sealWithoutRecord(lost);
                            }
                            requireApplied(outcome);
                            LOG.log(
                                    System.Logger.Level.WARNING,
                                    "Giving up {0} missing segments at the request of an operator, starting with segment {1} of {2}",
                                    Integer.toString(lost.size()),
                                    Integer.toString(lost.get(0).segment().number()),
                                    lost.get(0).topic().name());
                            return proposeAll(
                                    lost.stream().map(one -> one.giveUp(isSkipped)).toList());
                        });
    }

    /** A seal needs no upgrade, and at least gives the topics their offsets back. */
    private CompletionStage<Void> sealWithoutRecord(List<Lost> lost) {
        ClusterMetadata view = metadata.view();
        List<MetadataCommand> seals =
                lost.stream().flatMap(one -> one.emptySeal(view).stream()).toList();
        CompletionStage<Void> sealed = proposeAll(seals);
        if (seals.size() == lost.size()) {
            return sealed;
        }
        var refusal =
                new RefusedException(
                        ErrorCode.UNSUPPORTED,
                        "%d of %d missing segments cannot be given up below feature level %d, and the cluster is at level %d. Run 'walrus cluster upgrade', and then 'walrus cluster accept-loss'"
                                .formatted(
                                        lost.size() - seals.size(),
                                        lost.size(),
                                        FeatureLevel.RECOVERY,
                                        view.featureLevel()));
        return sealed.thenCompose(done -> CompletableFuture.failedStage(refusal));
    }

    /** Proposes one batch after the other, which limits the number of proposals in flight. */
    private CompletionStage<Void> proposeAll(List<MetadataCommand> commands) {
        CompletionStage<Void> all = DONE;
        for (int from = 0; from < commands.size(); from += PROPOSALS_MAX) {
            List<MetadataCommand> batch =
                    commands.subList(from, Math.min(commands.size(), from + PROPOSALS_MAX));
            all = all.thenCompose(before -> proposeTogether(batch));
        }
        return all;
    }

    private CompletionStage<Void> proposeTogether(List<MetadataCommand> batch) {
        return Stages.each(batch, one -> metadata.propose(one).thenAccept(Losses::requireApplied))
                .thenApply(applied -> null);
    }

    /** Nothing is left to give up of a topic that was deleted in the meantime. */
    private static void requireApplied(Outcome outcome) {
        boolean isDeleted =
                outcome instanceof Outcome.Refused refused
                        && refused.code() == RefusalCode.UNKNOWN_TOPIC;
        if (!outcome.isApplied() && !isDeleted) {
            throw new RefusedException(Refusals.of(outcome, REPEAT));
        }
    }

    private static Reply listing(ClusterMetadata view, List<Lost> lost) {
        Map<Long, TopicMetadata> byId =
                view.topics().values().stream()
                        .collect(Collectors.toMap(TopicMetadata::id, Function.identity()));
        var listing =
                new MissingSegments(
                        lost.size(),
                        lost.stream().limit(LISTED_MAX).map(one -> row(view, one, byId)).toList(),
                        view.topic(TopicKind.TRANSACTIONS_TOPIC).isPresent());
        return ReplyCodecs.report(listing);
    }

    private static MissingSegments.Segment row(
            ClusterMetadata view, Lost lost, Map<Long, TopicMetadata> byId) {
        Optional<GroupTopic> group = GroupTopic.of(lost.topic().name());
        TopicMetadata partition = group.map(one -> byId.get(one.topicId())).orElse(lost.topic());
        SegmentMetadata segment = lost.segment();

        return new MissingSegments.Segment(
                partition.topicName(),
                partition.partition(),
                lost.topic().kind().label(),
                segment.number(),
                segment.holders(view),
                segment.isGivenUp(),
                group.map(GroupTopic::group),
                segment.count());
    }
}
