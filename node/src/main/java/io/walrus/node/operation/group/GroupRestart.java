package io.walrus.node.operation.group;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.coordinator.StateLoader;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ErrorCode;
import io.walrus.report.GroupReport;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Creates the state of a group whose stored state an operator has given up. The group starts at the
 * oldest entry, so it skips nothing. It takes its settings from another partition if it can, and is
 * otherwise unordered and has no delivery limit.
 */
public final class GroupRestart {
    private static final System.Logger LOG = System.getLogger(GroupRestart.class.getName());

    private GroupRestart() {}

    static CompletionStage<GroupState> stateOf(
            ClusterMetadata view, GroupOfTopic group, Groups.Node node) {
        TopicMetadata partition = group.topicIn(view);
        Optional<TopicMetadata> other =
                view.partitionsOf(partition.topicName()).stream()
                        .filter(one -> hasOwnState(view, one, group.name()))
                        .findFirst();
        CompletionStage<Optional<GroupReport>> report =
                other.isEmpty()
                        ? CompletableFuture.completedStage(Optional.empty())
                        : node.report(StoredTopic.of(other.get()), group.name())
                                .thenApply(Optional::of)
                                .exceptionally(
                                        failure -> noneOrRefused(Refusals.from(failure), group));
        return report.thenApply(known -> atBeginning(partition, group, known));
    }

    /** Any other partition might ask this one for the settings in turn. */
    private static boolean hasOwnState(
            ClusterMetadata view, TopicMetadata partition, String group) {
        return !InheritedGroups.includes(view, partition, group)
                && view.topic(new GroupTopic(partition.id(), group).name())
                        .filter(own -> isIntact(view, own))
                        .isPresent();
    }

    /** Returns whether the topic with a group's state has all its records. */
    public static boolean isIntact(ClusterMetadata view, TopicMetadata own) {
        return own.segments().stream()
                .noneMatch(segment -> segment.isMissing(view) || StateLoader.lacksRecords(segment));
    }

    private static Optional<GroupReport> noneOrRefused(RefusedException err, GroupOfTopic group) {
        if (err.code() == ErrorCode.NO_GROUP || err.code() == ErrorCode.GONE) {
            return Optional.empty();
        }
        throw Reason.PEER_UNAVAILABLE.refusal(
                "%s could not get its settings from another partition (%s); try again"
                        .formatted(group, err.message()));
    }

    private static GroupState atBeginning(
            TopicMetadata partition, GroupOfTopic group, Optional<GroupReport> report) {
        LOG.log(
                System.Logger.Level.WARNING,
                "The state of {0} was given up, so the group restarts at the oldest entry with {1}",
                group,
                report.isPresent()
                        ? "the settings of another partition"
                        : "no delivery limit and no order by key");
        String deadLetters = partition.topicName() + "." + group.name() + ".dead";
        GroupSettings settings =
                report.map(GroupSettings::of).orElse(new GroupSettings(0, deadLetters));
        long beginning = PackedPlace.of(partition.beginning());
        var state =
                new GroupState(settings, beginning, report.filter(GroupReport::byKey).isPresent());
        state.apply(GroupChange.start(beginning));
        return state;
    }
}
