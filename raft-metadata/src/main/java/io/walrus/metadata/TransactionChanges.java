package io.walrus.metadata;

import static io.walrus.metadata.Commands.wrongState;

import io.walrus.metadata.ClusterMetadata.Transition;
import io.walrus.metadata.TransactionChange.CarryTransactions;
import io.walrus.metadata.TransactionChange.EndTransaction;
import java.util.List;

/** The rules of each {@link TransactionChange}. */
final class TransactionChanges {

    private TransactionChanges() {}

    static Transition apply(ClusterMetadata state, TransactionChange command) {
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        return command instanceof EndTransaction end
                ? end(state, topic, end)
                : carry(state, topic, (CarryTransactions) command);
    }

    private static Transition end(ClusterMetadata state, TopicMetadata topic, EndTransaction end) {
        return topic.transactions()
                .filter(known -> known.find(end.transaction()).isPresent())
                .map(known -> topic.withTransactions(known.ended(end.transaction(), end.commits())))
                .map(changed -> Commands.changed(state.withTopic(changed)))
                .orElseGet(() -> Commands.unchanged(state));
    }

    private static Transition carry(
            ClusterMetadata state, TopicMetadata topic, CarryTransactions carry) {
        int source = topic.transactions().map(known -> known.segment() + 1).orElse(0);
        if (source > carry.through()) {
            return Commands.unchanged(state);
        }
        if (source != carry.source()) {
            return wrongState(
                    state,
                    "the transactions of segment " + source,
                    "those of segment " + carry.source());
        }
        int last = topic.lastSegment().number();
        if (carry.through() >= last) {
            return Commands.refused(
                    state,
                    RefusalCode.UNKNOWN_SEGMENT,
                    "a segment before " + last,
                    carry.through());
        }
        TransactionCheckpoint next =
                topic.transactions()
                        .orElseGet(() -> new TransactionCheckpoint(0, List.of(), List.of()))
                        .through(carry.through(), carry.unfinished().orElse(List.of()));
        if (carry.unfinished().isEmpty()) {
            // A given-up segment may return, and its unfinished records must not count as
            // committed.
            next =
                    next.with(
                            new TransactionCheckpoint.Aborted(
                                    TransactionCheckpoint.ALL, source, source + 1));
        }
        return Commands.changed(state.withTopic(topic.withTransactions(next.within(topic))));
    }
}
