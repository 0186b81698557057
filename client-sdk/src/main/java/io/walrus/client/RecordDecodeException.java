package io.walrus.client;

import io.walrus.protocol.Partition;
import java.util.Objects;

/** A {@link Codec} could not decode a record's key or value. The cause is the codec's failure. */
public final class RecordDecodeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String topic;
    private final int partition;
    private final long topicOffset;
    private final transient RecordEntry entry;

    RecordDecodeException(String topic, String part, RecordEntry entry, Exception cause) {
        super(
                "cannot decode the %s at %s of %s: %s"
                        .formatted(
                                part,
                                entry.topicOffset() < 0
                                        ? "place " + entry.place()
                                        : "offset " + entry.topicOffset(),
                                new Partition(topic, entry.partition()).name(),
                                Objects.requireNonNullElse(cause.getMessage(), cause)),
                cause);
        this.topic = topic;
        this.partition = entry.partition();
        this.topicOffset = entry.topicOffset();
        this.entry = entry;
    }

    /** Creates a copy with the stack trace of this thread. */
    RecordDecodeException(RecordDecodeException original) {
        super(original.getMessage(), original.getCause());
        this.topic = original.topic;
        this.partition = original.partition;
        this.topicOffset = original.topicOffset;
        this.entry = original.entry;
    }

    /** Returns the plain name of the record's topic. */
    public String topic() {
        return topic;
    }

    /** Returns the number of the record's partition. */
    public int partition() {
        return partition;
    }

    /**
     * Returns the record's {@linkplain RecordEntry#topicOffset topic offset}. If that is not known
     * yet, it is -1, and the message names the record's place instead.
     */
    public long topicOffset() {
        return topicOffset;
    }

    /** Returns the record's bytes and place, which Java serialization does not preserve. */
    public RecordEntry entry() {
        return entry;
    }
}
