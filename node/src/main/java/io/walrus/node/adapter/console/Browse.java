package io.walrus.node.adapter.console;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.DeadLetter;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.routing.RecordPage;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import io.walrus.report.ReportJson;
import io.walrus.report.ReportJson.Inline;
import io.walrus.report.ReportJson.OmitEmpty;
import io.walrus.text.JsonText;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Shows entries by their place, moving no cursor. Their bytes go out unchanged, as base64. */
final class Browse {

    private static final int READ_BYTES_MAX = 256 << 10;
    private static final int ENTRIES_MAX = 100;
    private static final int ENTRY_BYTES_MAX = 16 << 10;

    /** Limits a key, and the name and the value of a header. */
    private static final int FIELD_BYTES_MAX = 1 << 10;

    private static final int HEADERS_MAX = 32;

    /** The most that is shown of one record. */
    static final int SHOWN_BYTES_MAX = ENTRY_BYTES_MAX + (1 + 2 * HEADERS_MAX) * FIELD_BYTES_MAX;

    private record Entries(String topic, int segment, List<Entry> entries, CursorPosition next) {}

    record Entry(
            long offset,
            int length,
            Buffer base64,
            boolean isCut,
            long appendedMillis,
            Optional<Long> topicOffset,
            @OmitEmpty boolean isNullValue,
            Optional<Long> timestampMillis,
            Optional<Long> notBeforeMillis,
            Optional<Bytes> key,
            @OmitEmpty List<Header> headers,
            @OmitEmpty int headerCount,
            Optional<Letter> deadLetter)
            implements Inline {}

    /**
     * @param payloadStart the number of bytes before the original value
     */
    record Letter(String topic, String group, int deliveries, String why, int payloadStart) {}

    record Header(Bytes name, @Nullable Bytes value) {}

    record Bytes(int length, Buffer base64, boolean isCut) {}

    private final ClusterQuery.Source source;

    Browse(ClusterQuery.Source source) {
        this.source = source;
    }

    /**
     * @param topic the name of a partition, or of a topic that has only one
     */
    void answer(String topic, Viewer viewer, HttpAnswer answer) {
        if (refuses(topic, viewer, answer)) {
            return;
        }
        int segment = (int) answer.number("segment", 1, Integer.MAX_VALUE);
        long offset = answer.number("offset", 0, Long.MAX_VALUE);
        var partition = new StoredTopic(Partition.of(topic).storedName(), 0);
        var from = new CursorPosition(segment, offset);
        Stages.onComplete(
                source.plane()
                        .thenCompose(
                                plane -> plane.read(partition, from, READ_BYTES_MAX, () -> true)),
                read -> {
                    // The token may have lost its right during the read.
                    if (!refuses(topic, viewer, answer)) {
                        answer.json(
                                200, JsonText.encode(ReportJson.writeCamelCase(page(topic, read))));
                    }
                },
                failure -> refuse(Refusals.from(failure), answer));
    }

    private static boolean refuses(String topic, Viewer viewer, HttpAnswer answer) {
        Optional<String> refusal = viewer.entriesRefusal(Partition.of(topic).topic());
        refusal.ifPresent(reason -> answer.problem(403, reason));
        return refusal.isPresent();
    }

    private static void refuse(RefusedException refusal, HttpAnswer answer) {
        answer.problem(statusOf(refusal.code()), refusal.code() + " " + refusal.message());
    }

    static int statusOf(ErrorCode code) {
        if (code == ErrorCode.FORBIDDEN || code == ErrorCode.UNAUTHORIZED) {
            return 403;
        }
        return code.mayRetry() ? 503 : 404;
    }

    private static Entries page(String topic, RecordPage read) {
        List<RecordPage.Entry> all = read.entries();
        int shown = Math.min(ENTRIES_MAX, all.size());

        var entries = new ArrayList<Entry>();
        for (int i = 0; i < shown; i++) {
            entries.add(entry(all.get(i).offset(), StoredRecord.decode(all.get(i).record())));
        }
        int segment = read.next().segment();
        long next = shown < all.size() ? all.get(shown).offset() : read.next().offset();
        return new Entries(topic, segment, entries, new CursorPosition(segment, next));
    }

    /** Leaves out what the record does not have. */
    static Entry entry(long offset, StoredRecord stored) {
        TopicRecord record = stored.record();
        Bytes value = bytes(record.payload(), ENTRY_BYTES_MAX);
        return new Entry(
                offset,
                value.length(),
                value.base64(),
                value.isCut(),
                stored.appendedMillis(),
                Optional.of(stored.topicOffset()).filter(known -> known != StoredRecord.NO_OFFSET),
                record.value() == null,
                Optional.of(record.timestampMillis()).filter(time -> time != TopicRecord.NO_TIME),
                Optional.of(record.notBeforeMillis()).filter(time -> time != TopicRecord.NO_TIME),
                Optional.ofNullable(record.key()).map(key -> bytes(key, FIELD_BYTES_MAX)),
                record.headers().stream().limit(HEADERS_MAX).map(Browse::header).toList(),
                record.headers().size(),
                letterIn(value.base64()));
    }

    /** Other entries can start with a line of JSON too, such as the messages of the event bus. */
    static Optional<Letter> letterIn(Buffer shown) {
        return DeadLetter.read(shown)
                .filter(one -> one.topicId() > 0 && one.segment() > 0 && one.deliveries() > 0)
                .map(
                        one ->
                                new Letter(
                                        one.topic(),
                                        one.group(),
                                        one.deliveries(),
                                        one.why(),
                                        shown.length() - one.payload().length()));
    }

    private static Header header(TopicRecord.Header header) {
        Buffer value = header.value();
        return new Header(
                bytes(Buffer.buffer(header.name()), FIELD_BYTES_MAX),
                value == null ? null : bytes(value, FIELD_BYTES_MAX));
    }

    private static Bytes bytes(Buffer bytes, int shownMax) {
        int shown = Math.min(bytes.length(), shownMax);
        return new Bytes(bytes.length(), bytes.getBuffer(0, shown), shown < bytes.length());
    }
}
