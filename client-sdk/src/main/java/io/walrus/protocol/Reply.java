package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.Advice;
import io.walrus.internal.wire.EncodedEntries;
import java.util.List;

/** The reply to a request. {@code toString} never includes payloads. */
public sealed interface Reply {

    /** Returns the reply {@code OK}. */
    static Reply ok() {
        return Ok.INSTANCE;
    }

    /** Returns the reply {@code EMPTY}. */
    static Reply empty() {
        return Empty.INSTANCE;
    }

    /**
     * The reply {@code OK}, for a successful request that returns no value. For WAIT, it means that
     * the wait did not time out.
     */
    record Ok() implements Reply {
        private static final Ok INSTANCE = new Ok();
    }

    /** The reply {@code EMPTY}, which means that the place or cursor has no entry. */
    record Empty() implements Reply {
        private static final Empty INSTANCE = new Empty();
    }

    /** The reply {@code OK <payload>}, for GET and PEEK. */
    record OkPayload(Buffer payload) implements Reply {
        @Override
        public String toString() {
            return "OK (" + payload.length() + " bytes)";
        }
    }

    /**
     * A JSON object or array without the prefix {@code OK}, for requests such as STATE, METRICS,
     * TOPICS and HELLO.
     */
    record Json(String text) implements Reply {}

    /**
     * The reply {@code OK <nextOffset> <payload>}, for FETCH. {@code nextOffset} is in the same
     * segment.
     */
    record Fetched(long nextOffset, Buffer payload) implements Reply {
        @Override
        public String toString() {
            return "OK " + nextOffset + " (" + payload.length() + " bytes)";
        }
    }

    /**
     * The reply {@code OK <segment> <offset>}, for requests such as APPEND, CURSOR, PLACE and SKIP.
     * For a batch, it is the place of the first entry.
     */
    record Place(int segment, long offset) implements Reply {}

    /** The reply {@code OK <count> <entries>}, for requests such as GETB and TAKE. */
    record Entries(List<Buffer> entries) implements Reply {
        public Entries {
            entries = EncodedEntries.unmodifiable(entries);
        }

        @Override
        public String toString() {
            return "OK (" + entries.size() + " entries)";
        }
    }

    /**
     * The reply {@code OK <nextSegment> <nextOffset> <count> <entries>}, for READ, READT and RAW.
     * Continue reading at the returned place. A count of 0 with a later place means that the
     * segment has ended.
     */
    record Batch(int nextSegment, long nextOffset, List<Buffer> entries) implements Reply {
        public Batch {
            entries = EncodedEntries.unmodifiable(entries);
        }

        @Override
        public String toString() {
            return "OK next "
                    + nextSegment
                    + ":"
                    + nextOffset
                    + " ("
                    + entries.size()
                    + " entries)";
        }
    }

    /**
     * The reply {@code ERR <code> <message>}, which any request may get. The message is a single
     * line for people to read.
     */
    record Err(ErrorCode code, String message) implements Reply {

        /**
         * Returns the error for a topic that does not exist. Its message contains {@code unknown
         * topic}, which clients match.
         */
        public static Err unknownTopic(String topic) {
            return new Err(
                    ErrorCode.NO_TOPIC,
                    "unknown topic " + topic + "; " + Advice.CREATE_TOPIC.about(topic));
        }
    }
}
