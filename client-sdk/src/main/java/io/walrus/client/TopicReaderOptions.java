package io.walrus.client;

import io.vertx.core.Handler;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Partition;
import io.walrus.protocol.TopicName;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Options for a {@link TopicReader}: where it starts, how much it reads at once, and what it does
 * at the end of the topic.
 */
public final class TopicReaderOptions {

    private Place start = Place.FIRST;
    private Map<Integer, Place> starts = Map.of();
    private Map<Integer, Place> ends = Map.of();
    private Instant startTime;
    private OptionalLong startOffset = OptionalLong.empty();
    private long topicId;
    private int readBytesMax = 256 << 10;
    private int pollMillisMax = 200;
    private int retriesMax = 50;
    private boolean endingAtEnd;
    private String cursor = "";
    private int commitMillis = 1_000;
    private Optional<Handler<Long>> missedHandler = Optional.empty();

    /**
     * Creates the default options: start at the first entry, and wait for more entries at the end.
     */
    public TopicReaderOptions() {}

    /** Creates a copy of the given options. */
    public TopicReaderOptions(TopicReaderOptions other) {
        start = other.start;
        starts = other.starts;
        ends = other.ends;
        startTime = other.startTime;
        startOffset = other.startOffset;
        topicId = other.topicId;
        readBytesMax = other.readBytesMax;
        pollMillisMax = other.pollMillisMax;
        retriesMax = other.retriesMax;
        endingAtEnd = other.endingAtEnd;
        cursor = other.cursor;
        commitMillis = other.commitMillis;
        missedHandler = other.missedHandler;
    }

    /**
     * Reads options in the format of {@link #toJson()}. Missing options keep their defaults.
     *
     * @throws IllegalArgumentException if a key is unknown or a value is invalid
     */
    public TopicReaderOptions(JsonObject json) {
        OptionsFormat.READER.read(json, this);
    }

    /** Returns the options as JSON, each under the name of its property. */
    public JsonObject toJson() {
        return OptionsFormat.READER.write(this);
    }

    /**
     * Sets the handler for {@linkplain TopicReader#missedHandler removed entries}. If it throws,
     * the stream fails before it passes them. Without one, a publisher logs a warning. The JSON
     * form omits it.
     */
    public TopicReaderOptions missedHandler(Handler<Long> handler) {
        missedHandler = Optional.of(handler);
        return this;
    }

    Optional<Handler<Long>> missedHandler() {
        return missedHandler;
    }

    /** Returns the place of the first entry to read. The default is {@link Place#FIRST}. */
    public Place getStart() {
        return start;
    }

    /**
     * Sets the place of the first entry to read, and clears the other start settings. A place other
     * than {@link Place#FIRST} belongs to one partition, so a reader of several partitions needs
     * {@link #setStarts}.
     */
    public TopicReaderOptions setStart(Place start) {
        this.start = start;
        this.starts = Map.of();
        this.startTime = null;
        this.startOffset = OptionalLong.empty();
        return this;
    }

    /** Returns the place of the first entry to read in each partition. The default is empty. */
    public Map<Integer, Place> getStarts() {
        return starts;
    }

    /**
     * Sets the place of the first entry to read in each partition, and clears the other start
     * settings. A partition that is not listed is read from its first entry.
     */
    public TopicReaderOptions setStarts(Map<Integer, Place> placesByPartition) {
        Map<Integer, Place> copy = Map.copyOf(placesByPartition);
        // The constructor checks the number.
        copy.keySet().forEach(index -> new Partition("topic", index));
        setStart(Place.FIRST);
        this.starts = copy;
        return this;
    }

    /** Returns the place before which the reader stops in each partition. The default is empty. */
    public Map<Integer, Place> getEnds() {
        return ends;
    }

    /**
     * Limits the reader to the listed partitions, and to the entries before the given place in
     * each, such as its {@linkplain WalrusClient#end end}. The stream then ends. It merges the
     * partitions by append time, and buffers one read for each of them. Failures are retried as
     * {@link RetryPolicy#REPEATABLE} describes. A reader with ends cannot have a cursor.
     */
    public TopicReaderOptions setEnds(Map<Integer, Place> placesByPartition) {
        Map<Integer, Place> copy = Map.copyOf(placesByPartition);
        copy.keySet().forEach(index -> new Partition("topic", index));
        this.ends = copy;
        return this;
    }

    /**
     * Returns the topic offset of the first entry to read. It takes precedence over the start
     * place, but not over the start time. The default is empty.
     */
    public OptionalLong getStartOffset() {
        return startOffset;
    }

    /**
     * Sets the topic offset of the first entry to read, and clears the start time. The reader fails
     * if that entry was removed, if the offset is beyond the end, or if the reader covers several
     * partitions.
     */
    public TopicReaderOptions setStartOffset(long topicOffset) {
        Bounds.atLeast("startOffset", topicOffset, 0);
        this.startTime = null;
        this.startOffset = OptionalLong.of(topicOffset);
        return this;
    }

    /**
     * Returns the start time. The reader starts at the first entry that was appended at or after
     * this time, according to the clock of the node that appended it. {@link Instant#MAX} stands
     * for the end of the topic. The default is empty, which means that {@link #getStart()} applies.
     */
    public Optional<Instant> getStartTime() {
        return Optional.ofNullable(startTime);
    }

    /**
     * Sets the {@linkplain #getStartTime() start time}. This method, {@link #setStart}, {@link
     * #setStartOffset} and {@link #setStartAtEnd} override each other, so the last call wins.
     */
    public TopicReaderOptions setStartTime(Instant startTime) {
        this.startTime = Objects.requireNonNull(startTime, "startTime");
        return this;
    }

    /**
     * Starts the reader at the end of the topic, so that it receives only the entries that are
     * appended after its first request. If a transaction is open, it starts at the {@linkplain
     * WalrusClient#stableEnd stable end}.
     */
    public TopicReaderOptions setStartAtEnd() {
        return setStartTime(Instant.MAX);
    }

    /**
     * Returns the id of the topic that the start place belongs to. The default is 0, which selects
     * the topic that has the name when the reader starts.
     */
    public long getTopicId() {
        return topicId;
    }

    /**
     * Sets the id of the topic that the start place belongs to, which is the {@code topic_id} in
     * {@link WalrusClient#state}. Use it when you resume from a saved place: if the topic has since
     * been deleted and created again, the reader fails with {@code NO_TOPIC} instead of skipping
     * entries. The id must not be negative.
     */
    public TopicReaderOptions setTopicId(long topicId) {
        this.topicId = Bounds.atLeast("topicId", topicId, 0);
        return this;
    }

    /**
     * Returns the maximum number of payload bytes in one read, which is also how much the reader
     * buffers ahead of its handler. The default is 256 KiB.
     */
    public int getReadBytesMax() {
        return readBytesMax;
    }

    /** Sets the maximum number of payload bytes in one read. It must be at least 1. */
    public TopicReaderOptions setReadBytesMax(int readBytesMax) {
        this.readBytesMax = Bounds.atLeast("readBytesMax", readBytesMax, 1);
        return this;
    }

    /**
     * Returns the maximum pause in milliseconds before a retry, and between polls at the end of the
     * topic. The default is 200.
     */
    public int getPollMillisMax() {
        return pollMillisMax;
    }

    /**
     * Sets the {@linkplain #getPollMillisMax() maximum pause} in milliseconds. It must be at least
     * 1.
     */
    public TopicReaderOptions setPollMillisMax(int pollMillisMax) {
        this.pollMillisMax = Bounds.atLeast("pollMillisMax", pollMillisMax, 1);
        return this;
    }

    /**
     * Returns the maximum number of consecutive retries after transient failures, before the reader
     * fails. The default is 50.
     */
    public int getRetriesMax() {
        return retriesMax;
    }

    /** Sets the maximum number of consecutive retries. It must be at least 1. */
    public TopicReaderOptions setRetriesMax(int retriesMax) {
        this.retriesMax = Bounds.atLeast("retriesMax", retriesMax, 1);
        return this;
    }

    /**
     * Returns whether the stream ends at the end of the topic. The default is false, which makes it
     * wait for more entries.
     */
    public boolean isEndingAtEnd() {
        return endingAtEnd;
    }

    /** Sets whether the stream ends at the end of the topic instead of waiting for more entries. */
    public TopicReaderOptions setEndingAtEnd(boolean endingAtEnd) {
        this.endingAtEnd = endingAtEnd;
        return this;
    }

    /**
     * Returns the name of the cursor that the reader starts at and commits. A cursor takes
     * precedence over the start place, offset and time. The default is an empty string, which means
     * no cursor.
     */
    public String getCursor() {
        return cursor;
    }

    /**
     * Sets the name of the {@linkplain #getCursor() cursor}. It must be empty or follow the rules
     * of {@link TopicName}.
     */
    public TopicReaderOptions setCursor(String cursor) {
        this.cursor = cursor.isEmpty() ? cursor : TopicName.checkCursor(cursor);
        return this;
    }

    /**
     * Returns the interval between automatic commits, in milliseconds. A commit covers the entries
     * whose handler has returned. After a crash, the entries since the last commit are redelivered.
     * The default is 1,000.
     */
    public int getCommitMillis() {
        return commitMillis;
    }

    /**
     * Sets the interval between automatic commits, in milliseconds. It must not be negative. With
     * 0, the cursor is committed only by {@link TopicReader#commit()}.
     */
    public TopicReaderOptions setCommitMillis(int commitMillis) {
        this.commitMillis = Bounds.atLeast("commitMillis", commitMillis, 0);
        return this;
    }
}
