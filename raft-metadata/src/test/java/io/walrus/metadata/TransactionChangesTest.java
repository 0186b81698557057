package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.TransactionCheckpoint.Open;
import io.walrus.metadata.TransactionCheckpoint.Status;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class TransactionChangesTest {

    private static final String TOPIC = "orders";
    private static final RetentionRule UNREAD = new RetentionRule(0, 0, 0, true);

    private ClusterMetadata state = ClusterMetadata.EMPTY;

    @BeforeEach
    void topicWithFourSegments() {
        applied(new MetadataCommand.FoundCluster("c", 1, 1));
        applied(new MetadataCommand.RegisterNode(new NodeMetadata(1, "h:1", "h", 1, "s1", 1), ""));
        applied(new MetadataCommand.CreateTopic(TOPIC, Placement.single(1)));
        for (int number = 1; number <= 3; number++) {
            applied(
                    new MetadataCommand.RollOver(
                            new SegmentId(TOPIC, number),
                            topic().epoch(),
                            "s1",
                            10,
                            CursorPosition.START,
                            Placement.single(1)));
        }
        applied(carry(0, 0));
    }

    @Test
    void delayedHandoverCannotReopenOrSkipAnything() {
        applied(carry(1, 1, 9));
        applied(end(9, true));

        applied(carry(1, 1, 9));

        assertThat(statusOf(9, 1)).isEqualTo(Status.COMMITTED);
        assertThat(state.apply(carry(1, 2, 9)).outcome().isApplied()).isFalse();
    }

    @Test
    void transactionWhoseMarkerWasLostIsOpenOnlyInThatSegment() {
        applied(carry(1, 1, 9));
        applied(end(9, false));
        applied(carry(2, 2, 9));

        assertThat(statusOf(9, 1)).isEqualTo(Status.ABORTED);
        assertThat(statusOf(9, 2)).isEqualTo(Status.OPEN);
        assertThat(topic().isStable(2)).isFalse();
    }

    @Test
    void unfinishedRecordsOfAnUnreadSegmentAreAborted() {
        applied(
                new TransactionChange.CarryTransactions(
                        TOPIC, topic().id(), 1, 1, Optional.empty()));

        assertThat(statusOf(9, 1)).isEqualTo(Status.ABORTED);
    }

    @Test
    void commandsAndStateKeepTheirFormat() throws IOException {
        GoldenCommands.assertMatch(
                "transactions-level-9.jsonl", state, List.of(carry(1, 2, 9, 12), end(9, false)));
    }

    @Test
    void readerBeforeRemovedHolesHasMissedNothing() {
        var reader = new CursorPosition(1, 8);
        applied(new MetadataCommand.SetRetention(TOPIC, topic().id(), Optional.of(UNREAD)));
        applied(new MetadataCommand.CommitCursor(TOPIC, topic().id(), "c", reader));
        assertThat(state.apply(removeWithHoles(2, 9)).outcome().isApplied()).isFalse();

        applied(removeWithHoles(2, 8));
        applied(removeWithHoles(3, 10));

        assertThat(topic().missedFrom(reader)).isZero();
        assertThat(topic().missedFrom(new CursorPosition(1, 7))).isOne();
        assertThat(Stream.of(7, 8, 21).map(topic()::afterRemovedHoles))
                .containsExactly(7L, 20L, 21L);

        applied(
                new MetadataCommand.CommitCursor(
                        TOPIC, topic().id(), "c", new CursorPosition(4, 0)));
        applied(new MetadataCommand.RemoveSegments(TOPIC, topic().id(), 4, UNREAD));
        assertThat(topic().removedHoles()).isZero();
    }

    @Test
    void removedHolesKeepTheirFormat() throws IOException {
        applied(new MetadataCommand.SetRetention(TOPIC, topic().id(), Optional.of(UNREAD)));
        GoldenCommands.assertMatch(
                "removed-holes-level-10.jsonl", state, List.of(removeWithHoles(4, 29)));
    }

    private MetadataCommand removeWithHoles(int before, long holesFrom) {
        return new MetadataCommand.RemoveWithHoles(
                new MetadataCommand.RemoveSegments(TOPIC, topic().id(), before, UNREAD), holesFrom);
    }

    private MetadataCommand carry(int source, int through, long... unfinished) {
        return new TransactionChange.CarryTransactions(
                TOPIC,
                topic().id(),
                source,
                through,
                Optional.of(
                        Arrays.stream(unfinished)
                                .mapToObj(
                                        number ->
                                                new Open(number, 5, new CursorPosition(source, 0)))
                                .toList()));
    }

    private MetadataCommand end(long transaction, boolean commits) {
        return new TransactionChange.EndTransaction(TOPIC, topic().id(), transaction, commits);
    }

    private Status statusOf(long transaction, int segment) {
        return topic().transactions().orElseThrow().statusOf(transaction, segment);
    }

    private TopicMetadata topic() {
        return state.topic(TOPIC).orElseThrow();
    }

    private void applied(MetadataCommand command) {
        state = GoldenCommands.applied(state, command);
    }
}
