package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An entry with an optional key, headers and times, which are stored beside its value.
 *
 * <p>A record is immutable, provided that its buffers are not modified. Requests that return plain
 * payloads, such as GET, return only the value, and a null value as an empty payload.
 *
 * <p>A reader of records receives a plain entry as a record that has only a value.
 *
 * @param key decides the record's partition and its order in a group, or null
 * @param headers in order; names may repeat
 * @param timestampMillis the producer's time in milliseconds since 1970, or {@link #NO_TIME}
 * @param notBeforeMillis the time before which no group delivers the record, or {@link #NO_TIME}
 * @param value the payload, or null, which differs from an empty value
 */
// Only the compiler needs @Nullable, so its module is not passed on to applications.
@SuppressWarnings("exports")
public record TopicRecord(
        @Nullable Buffer key,
        List<Header> headers,
        long timestampMillis,
        long notBeforeMillis,
        @Nullable Buffer value) {

    /** Stands for a time that is not set. */
    public static final long NO_TIME = -1;

    /** A named value that travels with a record. The value may be null. */
    public record Header(String name, @Nullable Buffer value) {
        public Header {
            Objects.requireNonNull(name, "name");
        }
    }

    public TopicRecord {
        headers = List.copyOf(headers);
        checkTime("timestampMillis", timestampMillis);
        checkTime("notBeforeMillis", notBeforeMillis);
    }

    /** Returns a record that has only a value. */
    public static TopicRecord of(@Nullable Buffer value) {
        return new TopicRecord(null, List.of(), NO_TIME, NO_TIME, value);
    }

    /** Returns a record whose key and value are the UTF-8 bytes of the given strings. */
    public static TopicRecord of(@Nullable String key, @Nullable String value) {
        return of(utf8(value)).withKey(utf8(key));
    }

    /** Returns a record with a null value, which deletes its key from a compacted topic. */
    public static TopicRecord tombstone(Buffer key) {
        return of(null).withKey(Objects.requireNonNull(key, "a tombstone needs a key"));
    }

    /** Returns a {@linkplain #tombstone(Buffer) tombstone} for the UTF-8 bytes of a string. */
    public static TopicRecord tombstone(String key) {
        return tombstone(Buffer.buffer(key));
    }

    /** Returns a copy with the given key. */
    public TopicRecord withKey(@Nullable Buffer newKey) {
        return new TopicRecord(newKey, headers, timestampMillis, notBeforeMillis, value);
    }

    /** Returns a copy with the given value. */
    public TopicRecord withValue(@Nullable Buffer newValue) {
        return new TopicRecord(key, headers, timestampMillis, notBeforeMillis, newValue);
    }

    /** Returns a copy with one more header after the existing ones. */
    public TopicRecord withHeader(String name, @Nullable Buffer headerValue) {
        var more = new ArrayList<>(headers);
        more.add(new Header(name, headerValue));
        return new TopicRecord(key, more, timestampMillis, notBeforeMillis, value);
    }

    /** Returns a copy with one more header, whose value is encoded in UTF-8. */
    public TopicRecord withHeader(String name, String headerValue) {
        return withHeader(name, utf8(headerValue));
    }

    /** Returns a copy with the given producer time. */
    public TopicRecord withTimestamp(Instant time) {
        return new TopicRecord(key, headers, time.toEpochMilli(), notBeforeMillis, value);
    }

    /**
     * Returns a copy that no group delivers before the given time. Other readers ignore the time.
     */
    public TopicRecord withNotBefore(Instant time) {
        return new TopicRecord(key, headers, timestampMillis, time.toEpochMilli(), value);
    }

    /** Returns the value of the last header with that name, unless there is none or it is null. */
    public Optional<Buffer> header(String name) {
        for (int i = headers.size() - 1; i >= 0; i--) {
            if (headers.get(i).name().equals(name)) {
                return Optional.ofNullable(headers.get(i).value());
            }
        }
        return Optional.empty();
    }

    /** Returns the value as GET does: an empty buffer if it is null. */
    public Buffer payload() {
        return value == null ? Buffer.buffer(0) : value;
    }

    /** Returns true if the record is only a value, and so needs nothing but a plain entry. */
    public boolean isPlain() {
        return key == null
                && headers.isEmpty()
                && timestampMillis == NO_TIME
                && notBeforeMillis == NO_TIME
                && value != null;
    }

    @Override
    public String toString() {
        return "record (key: %s, %d headers, value: %s)"
                .formatted(size(key), headers.size(), size(value));
    }

    private static String size(@Nullable Buffer bytes) {
        return bytes == null ? "null" : bytes.length() + " bytes";
    }

    private static @Nullable Buffer utf8(@Nullable String text) {
        return text == null ? null : Buffer.buffer(text);
    }

    private static void checkTime(String name, long millis) {
        if (millis < NO_TIME) {
            throw new IllegalArgumentException(
                    name + " must be in 1970 or later, or -1 for no time, got " + millis);
        }
    }
}
