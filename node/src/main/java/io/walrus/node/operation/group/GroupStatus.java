package io.walrus.node.operation.group;

import io.walrus.metadata.CursorPosition;
import java.util.List;
import java.util.Optional;

/**
 * The state of a group, and which group of that name it is.
 *
 * @param start the place that was requested when the group was created, if it is known
 * @param nextSegment the segment number of the first entry that was never delivered, if it is known
 * @param partitions the number of partitions that the report adds up; empty for a single one
 */
public record GroupStatus(
        GroupReport report,
        long topicId,
        long groupId,
        Optional<CursorPosition> start,
        Optional<Integer> nextSegment,
        Optional<Integer> partitions) {

    static GroupStatus of(GroupReport report, GroupOfTopic ids, GroupState state) {
        Optional<CursorPosition> start =
                state.start().stream()
                        .mapToObj(
                                place ->
                                        new CursorPosition(
                                                PackedPlace.segment(place),
                                                PackedPlace.offset(place)))
                        .findFirst();
        return new GroupStatus(
                report,
                ids.topic().id(),
                ids.id(),
                start,
                Optional.of(PackedPlace.segment(state.next())),
                Optional.empty());
    }

    /** Combines the partitions of a topic, at least one. The ids are those of the first. */
    public static GroupStatus total(String topic, List<GroupStatus> partitions) {
        GroupStatus first = partitions.get(0);
        return new GroupStatus(
                GroupReport.total(topic, partitions.stream().map(GroupStatus::report).toList()),
                first.topicId,
                first.groupId,
                Optional.empty(),
                Optional.empty(),
                Optional.of(partitions.size()));
    }
}
