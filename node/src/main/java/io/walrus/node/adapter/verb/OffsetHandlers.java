package io.walrus.node.adapter.verb;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.routed.RoutedOffsets;
import io.walrus.node.routing.ReplyCodec;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.protocol.RecordCommand;
import io.walrus.report.EntryCount;

/**
 * Answers LOCATE, OFFSETOF, OFFSETS, SETTLE and COUNT, the questions about topic offsets, and
 * LEADER.
 */
public final class OffsetHandlers implements VerbTable.Feature {

    /** The reply to LEADER. */
    record Leader(long topicId, int partitions, int currentSegment, int leaderNode) {
        static Leader of(TopicMetadata topic) {
            SegmentMetadata last = topic.lastSegment();
            return new Leader(topic.id(), topic.partitions(), last.number(), last.leaderNode());
        }
    }

    private static final ReplyCodec<EntryCount> COUNT = ReplyCodec.of(EntryCount.class);

    private final RoutedOffsets offsets;

    public OffsetHandlers(RoutedOffsets offsets) {
        this.offsets = offsets;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.routed(
                RecordCommand.Leader.class,
                ReplyCodec.of(Leader.class),
                (topic, it, call) -> call.complete(Leader.of(topic)));
        verbs.routed(
                RecordCommand.Offsets.class,
                ReplyCodecs.OFFSETS,
                (topic, it, call) -> offsets.range(topic, call));
        verbs.routed(
                RecordCommand.Settle.class,
                ReplyCodecs.OFFSETS,
                (topic, it, call) -> offsets.settle(topic, it.partitions(), call));
        verbs.routed(
                RecordCommand.Locate.class,
                ReplyCodecs.PLACE,
                (topic, it, call) -> offsets.locate(topic, it.topicOffset(), call));
        verbs.routed(
                RecordCommand.OffsetOf.class,
                ReplyCodecs.OFFSET,
                (topic, it, call) ->
                        offsets.offsetOf(
                                topic, new CursorPosition(it.segment(), it.offset()), call));
        verbs.routed(
                RecordCommand.Count.class,
                COUNT,
                (topic, it, call) -> offsets.count(topic, it.from(), it.to(), call));
    }
}
