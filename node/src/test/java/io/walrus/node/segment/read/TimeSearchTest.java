package io.walrus.node.segment.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Segment N has two offsets, which were appended at 10 N and 10 N + 1. */
final class TimeSearchTest {

    private enum Kind {
        FULL,
        SEALED_EMPTY,
        COMPACTED_AWAY,
        /** The view has its records, but the replica that answers has already removed them. */
        JUST_COMPACTED
    }

    private static final int SEALED = 5;

    private static final ClusterMetadata VIEW =
            ClusterMetadata.EMPTY
                    .apply(new MetadataCommand.FoundCluster("c", 1, 1))
                    .next()
                    .apply(
                            new MetadataCommand.RegisterNode(
                                    new NodeMetadata(1, "h:1", "h", 8080, "s1", 1), ""))
                    .next();

    @Test
    void findsTheSameEntriesWhicheverSegmentsAreEmpty() {
        for (int layout = 0; layout < 1 << (2 * SEALED); layout++) {
            var kinds = new ArrayList<Kind>();
            for (int at = 0; at < SEALED; at++) {
                kinds.add(Kind.values()[(layout >> (2 * at)) & 3]);
            }
            kinds.add(Kind.FULL);
            for (long millis : List.of(0L, 10L, 11L, 15L, 21L, 30L, 35L, 41L, 55L, 61L, 70L)) {
                check(kinds, millis);
            }
        }
    }

    private static void check(List<Kind> kinds, long millis) {
        TimeSearch.Asked replica =
                id ->
                        CompletableFuture.completedStage(
                                offsetIn(kinds.get(id.number() - 1), id.number(), millis));

        CursorPosition found =
                TimeSearch.find(VIEW, topicOf(kinds), millis, replica).toCompletableFuture().join();

        for (int number = 1; number <= kinds.size(); number++) {
            for (int offset = 0; offset < 2 && kinds.get(number - 1) == Kind.FULL; offset++) {
                assertThat(new CursorPosition(number, offset).compareTo(found) >= 0)
                        .as("the search for %d in %s, which found %s", millis, kinds, found)
                        .isEqualTo(10L * number + offset >= millis);
            }
        }
    }

    private static long offsetIn(Kind kind, int number, long millis) {
        return switch (kind) {
            case FULL -> Math.max(0, Math.min(2, millis - 10L * number));
            case SEALED_EMPTY -> 0;
            case COMPACTED_AWAY, JUST_COMPACTED -> 2;
        };
    }

    private static TopicMetadata topicOf(List<Kind> kinds) {
        var segments = new ArrayList<SegmentMetadata>();
        long base = 0;
        for (Kind kind : kinds) {
            int number = segments.size() + 1;
            boolean isOpen = number > SEALED;
            SegmentSize size =
                    kind == Kind.SEALED_EMPTY
                            ? SegmentSize.EMPTY
                            : new SegmentSize(2, 2, 10L * number, 10L * number + 1);
            var segment =
                    new SegmentMetadata(
                            number,
                            OptionalLong.of(base),
                            isOpen ? SegmentState.OPEN : SegmentState.SEALED,
                            number,
                            1,
                            "s1",
                            1,
                            List.of(1),
                            isOpen ? OptionalLong.empty() : OptionalLong.of(size.entries()),
                            List.of(),
                            isOpen ? Optional.empty() : Optional.of(size));
            segments.add(
                    kind == Kind.COMPACTED_AWAY
                            ? segment.withCompacted(new Compacted(1, 0, 0, segment.parts()))
                            : segment);
            base += size.entries();
        }
        return new TopicMetadata(
                "t", 1, segments, CursorPosition.START, new TreeMap<>(), ReadRule.AS_NODE);
    }
}
