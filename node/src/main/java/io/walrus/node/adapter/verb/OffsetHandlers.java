package io.walrus.node.adapter.verb;

import io.walrus.metadata.CursorPosition;
import io.walrus.node.operation.routed.RoutedOffsets;
import io.walrus.node.plane.ReplyCodec;
import io.walrus.node.plane.ReplyCodecs;
import io.walrus.protocol.RecordCommand;
import io.walrus.report.EntryCount;

/** Answers LOCATE, OFFSETOF, OFFSETS and COUNT, the questions about topic offsets. */
public final class OffsetHandlers implements VerbTable.Feature {

    private static final ReplyCodec<EntryCount> COUNT = ReplyCodec.of(EntryCount.class);

    private final RoutedOffsets offsets;

    public OffsetHandlers(RoutedOffsets offsets) {
        this.offsets = offsets;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.routed(
                RecordCommand.Offsets.class,
                ReplyCodecs.OFFSETS,
                (topic, it, call) -> offsets.range(topic, call));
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
