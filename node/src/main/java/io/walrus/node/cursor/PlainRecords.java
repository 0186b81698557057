package io.walrus.node.cursor;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** Reads records from a node of an earlier release, which has only plain entries and no READR. */
final class PlainRecords {

    private PlainRecords() {}

    /** Returns the reply to READR, or makes one from READT if the node does not know that verb. */
    static Future<Reply> orTimed(
            Reply reply,
            RecordCommand.Read read,
            Optional<SegmentMetadata> segment,
            Function<Command.OnTopic, Future<Reply>> node) {
        if (!(reply instanceof Reply.Err err && err.code() == ErrorCode.NO_COMMAND)) {
            return Future.succeededFuture(reply);
        }
        OptionalLong base = segment.map(SegmentMetadata::baseOffset).orElse(OptionalLong.empty());
        return node.apply(
                        new Command.ReadTimed(
                                read.topic(), read.segment(), read.offset(), read.maxBytes()))
                .map(
                        timed ->
                                timed instanceof Reply.Batch batch
                                        ? asRecords(batch, base, read.offset())
                                        : timed);
    }

    private static Reply asRecords(Reply.Batch timed, OptionalLong base, long firstOffset) {
        var records = new ArrayList<Buffer>(timed.entries().size());
        for (Buffer entry : timed.entries()) {
            long topicOffset =
                    base.isPresent()
                            ? base.getAsLong() + firstOffset + records.size()
                            : StoredRecord.NO_OFFSET;
            records.add(
                    new StoredRecord(
                                    entry.getLong(0),
                                    topicOffset,
                                    TopicRecord.of(entry.slice(Long.BYTES, entry.length())))
                            .encode());
        }
        return new Reply.Batch(timed.nextSegment(), timed.nextOffset(), records);
    }
}
