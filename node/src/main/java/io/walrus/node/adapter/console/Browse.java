package io.walrus.node.adapter.console;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.plane.RecordPage;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Shows entries by their place, moving no cursor. Bytes go out as base64 and are never decoded. */
final class Browse {

    private static final int READ_BYTES_MAX = 256 << 10;
    private static final int ENTRIES_MAX = 100;
    private static final int ENTRY_BYTES_MAX = 16 << 10;

    /** Limits a key, and the name and the value of a header. */
    private static final int FIELD_BYTES_MAX = 1 << 10;

    private static final int HEADERS_MAX = 32;

    /** The most that is shown of one record. */
    static final int SHOWN_BYTES_MAX = ENTRY_BYTES_MAX + (1 + 2 * HEADERS_MAX) * FIELD_BYTES_MAX;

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
        OptionalLong segment = answer.number("segment", 1, Integer.MAX_VALUE);
        if (segment.isEmpty()) {
            return;
        }
        OptionalLong offset = answer.number("offset", 0, Long.MAX_VALUE);
        if (offset.isEmpty()) {
            return;
        }
        var partition = new StoredTopic(Partition.of(topic).storedName(), 0);
        var from = new CursorPosition((int) segment.getAsLong(), offset.getAsLong());
        Stages.onComplete(
                source.plane()
                        .thenCompose(
                                plane -> plane.read(partition, from, READ_BYTES_MAX, () -> true)),
                read -> {
                    // The token may have lost its right during the read.
                    if (!refuses(topic, viewer, answer)) {
                        answer.json(200, page(topic, read).encode());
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

    private static JsonObject page(String topic, RecordPage read) {
        List<RecordPage.Entry> all = read.entries();
        int shown = Math.min(ENTRIES_MAX, all.size());

        var entries = new JsonArray();
        for (int i = 0; i < shown; i++) {
            entries.add(entry(all.get(i).offset(), StoredRecord.decode(all.get(i).record())));
        }
        return new JsonObject()
                .put("topic", topic)
                .put("segment", read.next().segment())
                .put("entries", entries)
                .put(
                        "next",
                        new JsonObject()
                                .put("segment", read.next().segment())
                                .put(
                                        "offset",
                                        shown < all.size()
                                                ? all.get(shown).offset()
                                                : read.next().offset()));
    }

    /** Leaves out what the record does not have. */
    static JsonObject entry(long offset, StoredRecord stored) {
        TopicRecord record = stored.record();
        JsonObject entry =
                new JsonObject()
                        .put("offset", offset)
                        .mergeIn(bytes(record.payload(), ENTRY_BYTES_MAX))
                        .put("appendedMillis", stored.appendedMillis());
        if (stored.topicOffset() != StoredRecord.NO_OFFSET) {
            entry.put("topicOffset", stored.topicOffset());
        }
        if (record.value() == null) {
            entry.put("nullValue", true);
        }
        if (record.timestampMillis() != TopicRecord.NO_TIME) {
            entry.put("timestampMillis", record.timestampMillis());
        }
        if (record.notBeforeMillis() != TopicRecord.NO_TIME) {
            entry.put("notBeforeMillis", record.notBeforeMillis());
        }
        Buffer key = record.key();
        if (key != null) {
            entry.put("key", bytes(key, FIELD_BYTES_MAX));
        }
        if (!record.headers().isEmpty()) {
            var headers = new JsonArray();
            record.headers().stream().limit(HEADERS_MAX).map(Browse::header).forEach(headers::add);
            entry.put("headers", headers).put("headerCount", record.headers().size());
        }
        return entry;
    }

    private static JsonObject header(TopicRecord.Header header) {
        Buffer value = header.value();
        return new JsonObject()
                .put("name", bytes(Buffer.buffer(header.name()), FIELD_BYTES_MAX))
                .put("value", value == null ? null : bytes(value, FIELD_BYTES_MAX));
    }

    private static JsonObject bytes(Buffer bytes, int shownMax) {
        int shown = Math.min(bytes.length(), shownMax);
        return new JsonObject()
                .put("length", bytes.length())
                .put("base64", bytes.getBytes(0, shown))
                .put("cut", shown < bytes.length());
    }
}
