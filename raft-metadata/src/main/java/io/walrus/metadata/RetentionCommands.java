package io.walrus.metadata;

import static io.walrus.metadata.Commands.wrongState;

import io.walrus.metadata.ClusterMetadata.Transition;
import io.walrus.metadata.MetadataCommand.RemoveSegments;
import io.walrus.metadata.MetadataCommand.SetRetention;
import java.util.Map;
import java.util.Optional;

/** The rules of the commands that say how much of a topic is kept, and that remove the rest. */
final class RetentionCommands {
    private RetentionCommands() {}

    static Transition set(ClusterMetadata state, SetRetention command) {
        if (command.topic().isEmpty()) {
            RetentionRule rule = command.rule().orElse(RetentionRule.EVERYTHING);
            return state.retention().equals(rule)
                    ? Commands.unchanged(state)
                    : Commands.changed(state.withRetention(rule));
        }
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        return topic.retention().equals(command.rule())
                ? Commands.unchanged(state)
                : Commands.changed(
                        state.withEachPartition(topic, one -> one.withRetention(command.rule())));
    }

    /**
     * Whoever proposes has looked at sizes, times and readers; what has changed here since then, a
     * rule or a cursor that was moved back, makes the conclusion void.
     */
    static Transition remove(ClusterMetadata state, RemoveSegments command, long holesFrom) {
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        // A merged segment stays as long as one of its parts does.
        int before =
                topic.partFrom(command.before())
                        .map(part -> part.segment().number())
                        .orElse(command.before());
        if (before <= topic.firstSegment().number()) {
            return Commands.unchanged(state);
        }
        // Every release must decide alike, and 0.3.0 makes no exception for compacted topics.
        RetentionRule rule = topic.retention().orElse(state.retention());
        boolean isTrimmed = topic.isBehind(topic.beginning(), before) && topic.trim().isPresent();
        if (!isTrimmed && !rule.equals(command.rule())) {
            return wrongState(state, command.rule(), rule);
        }
        if (before > topic.lastSegment().number()) {
            return Commands.refused(
                    state,
                    RefusalCode.UNKNOWN_SEGMENT,
                    "segment " + before + ", which stays",
                    "last is " + topic.lastSegment().number());
        }
        Optional<SegmentMetadata> unsealed =
                topic.segments().stream()
                        .filter(segment -> segment.number() < before)
                        .filter(segment -> segment.state() != SegmentState.SEALED)
                        .filter(segment -> !segment.mayBeRemovedUnsealed(state))
                        .findFirst();
        if (unsealed.isPresent()) {
            return wrongState(state, SegmentState.SEALED, unsealed.get());
        }
        Optional<Map.Entry<String, CursorPosition>> reader =
                topic.namedCursors().entrySet().stream()
                        .filter(cursor -> rule.unread() && !isTrimmed)
                        .filter(cursor -> topic.kind() != TopicKind.CURSORS)
                        .filter(cursor -> !topic.isBehind(cursor.getValue(), before))
                        .filter(cursor -> offsetOf(topic, cursor.getValue()) < holesFrom)
                        .findFirst();
        return reader.isPresent()
                ? Commands.refused(
                        state,
                        RefusalCode.CURSOR_BEHIND,
                        "every cursor at segment " + before + " or later",
                        reader.get())
                : Commands.changed(
                        state.withTopic(
                                SegmentCommands.countedAsEmpty(topic, before)
                                        .beginningAt(before, holesFrom)));
    }

    /** A cursor before the oldest entry continues there. */
    private static long offsetOf(TopicMetadata topic, CursorPosition cursor) {
        long offset =
                topic.partFrom(cursor.segment())
                        .map(part -> part.baseOffset().orElse(0) + part.offsetOf(cursor))
                        .orElse(0L);
        return Math.max(topic.startOffset(), offset);
    }
}
