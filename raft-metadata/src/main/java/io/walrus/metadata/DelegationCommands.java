package io.walrus.metadata;

import static io.walrus.metadata.Commands.wrongState;

import io.walrus.metadata.ClusterMetadata.Transition;
import io.walrus.metadata.DelegationCommand.CheckpointDelegation;
import java.util.Optional;

/** The rules of each {@link DelegationCommand}. */
final class DelegationCommands {
    private DelegationCommands() {}

    static Transition apply(ClusterMetadata state, DelegationCommand command) {
        SegmentId term = command.term();
        TopicMetadata coordinator = state.topics().get(term.topic());
        if (coordinator == null || !Delegation.COORDINATORS.contains(term.topic())) {
            return TopicCommands.gone(state, term.topic());
        }
        SegmentMetadata last = coordinator.lastSegment();
        if (last.number() != term.number() || last.state() != SegmentState.OPEN) {
            return wrongState(
                    state,
                    "segment " + term.number() + " open",
                    last.state() + " " + last.number());
        }
        return command instanceof CheckpointDelegation checkpoint
                ? checkpoint(state, coordinator, checkpoint)
                : delegate(state, coordinator, command.cursor());
    }

    private static Transition delegate(
            ClusterMetadata state, TopicMetadata coordinator, Delegation.Cursor cursor) {
        Optional<CursorPosition> at = cursor.checkpointIn(state);
        if (at.isEmpty() || Delegation.of(state, cursor).isPresent()) {
            return Commands.unchanged(state);
        }
        if (coordinator.namedCursors().size() >= Cursors.NAMED_MAX) {
            return Commands.refused(
                    state,
                    RefusalCode.TOO_MANY_CURSORS,
                    "at most " + Cursors.NAMED_MAX + " cursors of a coordinator",
                    cursor.name());
        }
        var stored = new CursorPosition(at.get().segment(), state.version());
        return Commands.changed(state.withTopic(coordinator.withNamedCursor(cursor.key(), stored)));
    }

    private static Transition checkpoint(
            ClusterMetadata state, TopicMetadata coordinator, CheckpointDelegation command) {
        Delegation.Cursor cursor = command.cursor();
        CursorPosition stored = coordinator.namedCursors().get(cursor.key());
        if (stored == null || stored.offset() != command.number()) {
            return Commands.unchanged(state);
        }
        ClusterMetadata next = state;
        boolean moves =
                cursor.checkpointIn(state).filter(at -> at.offset() < command.offset()).isPresent();
        if (moves) {
            TopicMetadata topic = state.topic(cursor.topic()).orElseThrow();
            var place = new CursorPosition(stored.segment(), command.offset());
            next = next.withTopic(topic.withNamedCursor(cursor.name(), place));
        }
        if (command.ends()) {
            next =
                    next.withTopic(
                            coordinator.withNamedCursors(
                                    ClusterMetadata.without(
                                            coordinator.namedCursors(), cursor.key())));
        }
        return moves || command.ends() ? Commands.changed(next) : Commands.unchanged(state);
    }

    /** Refuses any other change of a cursor while it is delegated. */
    static Optional<Transition> refusal(
            ClusterMetadata state, String topic, long topicId, String name) {
        return Delegation.of(state, new Delegation.Cursor(topic, topicId, name))
                .map(
                        found ->
                                wrongState(
                                        state,
                                        "a cursor that is not delegated",
                                        "delegation " + found.number()));
    }

    /**
     * Deletes the coordinators' topic if it is the only one, since it then holds nothing of use.
     */
    static ClusterMetadata withoutUnusedTopic(ClusterMetadata state) {
        TopicMetadata topic = state.topics().get(TopicKind.CURSORS_TOPIC);
        return topic != null && state.topics().size() == topic.partitions()
                ? TopicCommands.delete(
                                state, new MetadataCommand.DeleteTopic(topic.name(), topic.id()))
                        .next()
                : state;
    }
}
