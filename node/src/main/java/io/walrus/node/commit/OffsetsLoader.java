package io.walrus.node.commit;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Loss;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.cursor.SegmentReader;
import io.walrus.node.group.EntrySource;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads the state of a partition of the offsets topic from the newest sealed segment whose snapshot
 * is complete. It skips a segment only after reading all of it, or if an operator has given it up,
 * since older state is stale.
 */
final class OffsetsLoader {

    /**
     * @param source the segment that held the state; earlier ones are no longer needed
     */
    record Loaded(OffsetsState state, int source) {}

    private final ClusterMetadata view;
    private final TopicMetadata own;
    private final EntrySource entries;

    OffsetsLoader(ClusterMetadata view, TopicMetadata own, EntrySource entries) {
        this.view = view;
        this.own = own;
        this.entries = entries;
    }

    /**
     * Fails with {@code NO_LEADER} while a segment is sealing or unreadable, and with {@code GONE}
     * if the newest state is lost.
     */
    CompletionStage<Loaded> load() {
        return loadBefore(own.lastSegment().number());
    }

    private CompletionStage<Loaded> loadBefore(int end) {
        int number = end - 1;
        while (own.segment(number)
                .filter(one -> one.isSealedEmpty() || one.isGivenUp())
                .isPresent()) {
            number--;
        }
        Optional<SegmentMetadata> segment = own.segment(number);
        if (segment.isPresent()) {
            return loadFrom(segment.get());
        }
        boolean hasAcceptedLoss = own.segments().stream().anyMatch(one -> one.loss() != Loss.NONE);
        return hasAcceptedLoss || own.firstSegment().baseOffset().orElse(-1) == 0
                ? CompletableFuture.completedStage(
                        new Loaded(new OffsetsState(), own.firstSegment().number()))
                : lost("its remaining segments hold no complete snapshot");
    }

    private CompletionStage<Loaded> loadFrom(SegmentMetadata segment) {
        int number = segment.number();
        if (segment.isMissing(view)) {
            return lost(
                    "segment %d was held by nodes %s, which left the cluster or lost their data. Bring that data back, or give it up with %s"
                            .formatted(
                                    number,
                                    segment.replicas(),
                                    SegmentReader.acceptLoss(own.name())));
        }
        if (segment.state() != SegmentState.SEALED) {
            return retry("segment %d is not sealed yet".formatted(number));
        }
        var replay = new StateFormat.Replay();
        return read(new CursorPosition(number, 0), segment.count().orElseThrow(), replay)
                .thenCompose(
                        done -> {
                            OffsetsState state = replay.state();
                            return state == null
                                    ? loadBefore(number)
                                    : CompletableFuture.completedStage(new Loaded(state, number));
                        });
    }

    private CompletionStage<Void> read(CursorPosition from, long count, StateFormat.Replay replay) {
        if (from.offset() >= count) {
            return CompletableFuture.completedStage(null);
        }
        int wanted = (int) Math.min(EntrySource.ENTRIES_MAX, count - from.offset());
        return entries.read(from, wanted, EntrySource.BYTES_MAX)
                .thenCompose(
                        found -> {
                            if (!found.from().equals(from) || found.entries().isEmpty()) {
                                return retry(
                                        "expected %d entries in segment %d, but could read only %d"
                                                .formatted(count, from.segment(), from.offset()));
                            }
                            found.entries().forEach(replay::add);
                            return read(found.next(), count, replay);
                        });
    }

    private <T> CompletionStage<T> retry(String cause) {
        return CompletableFuture.failedStage(
                new RefusedException(
                        ErrorCode.NO_LEADER,
                        "the committed offsets in %s are not available yet: %s; try again"
                                .formatted(own.name(), cause)));
    }

    private <T> CompletionStage<T> lost(String cause) {
        return CompletableFuture.failedStage(
                new RefusedException(
                        ErrorCode.GONE,
                        ("the committed offsets in %s are lost: %s. To start again without the offsets"
                                        + " of any Kafka group, run 'walrus topic delete %s --yes'")
                                .formatted(own.name(), cause, OffsetsTopic.NAME)));
    }
}
