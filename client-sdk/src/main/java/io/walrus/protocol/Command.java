package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A well-formed request. Switch on {@link #verb()} to handle every type of command.
 *
 * <p>The constructors validate names (see {@link TopicName}) and numbers, and throw an {@link
 * IllegalArgumentException} for an invalid one. Segments are numbered from 1, and offsets start at
 * 0 in each segment. {@code toString} never includes payloads or tokens.
 */
public sealed interface Command extends Request {

    /** The maximum number of entries in a request or a reply. */
    int BATCH_ENTRIES_MAX = 2_000;

    /** Returns the verb that identifies this command on the wire. */
    default Verb verb() {
        return VerbIndex.of(this);
    }

    /** Returns the entries in this request, or an empty list if it has none. */
    default List<Buffer> entries() {
        return List.of();
    }

    /** Returns the total size of the entries, in bytes. */
    default long entryBytes() {
        long bytes = 0;
        for (Buffer entry : entries()) {
            bytes += entry.length();
        }
        return bytes;
    }

    /** Returns how long the server may wait for an entry before it replies, in milliseconds. */
    default int waitMillis() {
        return 0;
    }

    /** Returns this request without the prefix of a {@link PinnedCommand}. */
    default Command unpinned() {
        return this;
    }

    /** A command that applies to one topic and can be routed by it. */
    sealed interface OnTopic extends Command {
        /** Returns the name of the topic. */
        String topic();
    }

    /** A command about the groups of a topic. See {@link GroupCommand}. */
    non-sealed interface OnGroup extends OnTopic {}

    /** A command about records, topic offsets or partitions. See {@link RecordCommand}. */
    non-sealed interface OnRecords extends OnTopic {}

    /** A command for backups and recovery. See {@link BackupCommand} and {@link LossCommand}. */
    non-sealed interface OfBackups extends Command {}

    /** A command between nodes. See {@link WatchCommand}. */
    non-sealed interface OfWatches extends Command {}

    /** A command with a prefix. See {@link PinnedCommand}. */
    non-sealed interface Prefixed extends OnTopic {}

    /** Creates a topic. The reply is {@code OK} even if the topic already exists. */
    record Register(String topic) implements OnTopic {
        public Register {
            TopicName.check(topic);
        }
    }

    /** Appends an entry, which may be empty, and replies once it is as durable as configured. */
    record Put(String topic, Buffer payload) implements OnTopic {
        public Put {
            TopicName.check(topic);
        }

        @Override
        public List<Buffer> entries() {
            return List.of(payload);
        }

        @Override
        public String toString() {
            return "PUT " + topic + " (" + payload.length() + " bytes)";
        }
    }

    /** Returns the entry at the topic's shared cursor and advances the cursor. */
    record Get(String topic) implements OnTopic {
        public Get {
            TopicName.check(topic);
        }
    }

    /** Returns the state of a topic as JSON. */
    record State(String topic) implements OnTopic {
        public State {
            TopicName.check(topic);
        }
    }

    /** Returns the state of the node and its cluster as JSON. */
    record Metrics() implements Command {}

    /** Checks every node, and returns the cluster's health as JSON. */
    record Health() implements Command {}

    /** Permanently raises the cluster's feature level, unless it is already that high. */
    record Upgrade(int level) implements Command {
        public Upgrade {
            if (level < 1) {
                throw new IllegalArgumentException(
                        "a feature level must be 1 or more, got " + level);
            }
        }
    }

    /** Returns the entry at a place without moving any cursor. */
    record Fetch(String topic, int segment, long offset) implements OnTopic {
        public Fetch {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
        }
    }

    /** Appends an entry like {@link Put}, and returns its place. */
    record Append(String topic, Buffer payload) implements OnTopic {
        public Append {
            TopicName.check(topic);
        }

        @Override
        public List<Buffer> entries() {
            return List.of(payload);
        }

        @Override
        public String toString() {
            return "APPEND " + topic + " (" + payload.length() + " bytes)";
        }
    }

    /**
     * Appends an entry like {@link Append}, but fails unless the given segment is open. Nodes use
     * this to forward appends, so that a delayed request cannot be stored out of order.
     */
    record AppendTo(String topic, int segment, Buffer payload) implements OnTopic {
        public AppendTo {
            TopicName.check(topic);
            Range.segment(segment);
        }

        @Override
        public List<Buffer> entries() {
            return List.of(payload);
        }

        @Override
        public String toString() {
            return "APPENDTO " + topic + " " + segment + " (" + payload.length() + " bytes)";
        }
    }

    /** Appends 1 to {@value #BATCH_ENTRIES_MAX} entries atomically, and returns the first place. */
    record AppendBatch(String topic, List<Buffer> entries) implements OnTopic {
        public AppendBatch {
            TopicName.check(topic);
            entries = List.copyOf(entries);
            Range.count(entries.size());
        }

        @Override
        public String toString() {
            return "APPENDB " + topic + " (" + entries.size() + " entries)";
        }
    }

    /**
     * Appends entries like {@link AppendBatch}, but fails unless the given segment is open. Nodes
     * use this to forward batches, so that a delayed request cannot be stored out of order.
     */
    record BatchTo(String topic, int segment, List<Buffer> entries) implements OnTopic {
        public BatchTo {
            TopicName.check(topic);
            Range.segment(segment);
            entries = List.copyOf(entries);
            Range.count(entries.size());
        }

        @Override
        public String toString() {
            return "BATCHTO " + topic + " " + segment + " (" + entries.size() + " entries)";
        }
    }

    /**
     * Appends 1 to {@value #BATCH_ENTRIES_MAX} numbered entries atomically to the given segment,
     * and returns the place of the first. The request is idempotent: if the segment already has
     * entries with this producer and sequence number, their place is returned and nothing is
     * written.
     *
     * @param producer the id of the producer that numbers the entries, at least 0
     * @param sequence the sequence number of the first entry, at least 0. The other entries are
     *     numbered consecutively.
     */
    record AppendNumbered(
            String topic, int segment, long producer, long sequence, List<Buffer> entries)
            implements OnTopic {
        public AppendNumbered {
            TopicName.check(topic);
            Range.segment(segment);
            Range.producer(producer);
            Range.sequence(sequence);
            entries = List.copyOf(entries);
            Range.count(entries.size());
        }

        @Override
        public String toString() {
            return "APPENDP %s %d %d %d (%d entries)"
                    .formatted(topic, segment, producer, sequence, entries.size());
        }
    }

    /** Returns the place of a numbered entry in a sealed segment, or else {@code EMPTY}. */
    record Find(String topic, int segment, long producer, long sequence) implements OnTopic {
        public Find {
            TopicName.check(topic);
            Range.segment(segment);
            Range.producer(producer);
            Range.sequence(sequence);
        }
    }

    /** Returns up to {@code maxBytes} of entries from a place, and at least one if any exist. */
    record Read(String topic, int segment, long offset, int maxBytes) implements OnTopic {
        public Read {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
            Range.bytes(maxBytes);
        }
    }

    /** Returns entries of a segment, each after its append time: epoch millis, big-endian i64. */
    record ReadTimed(String topic, int segment, long offset, int maxBytes) implements OnTopic {
        public ReadTimed {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
            Range.bytes(maxBytes);
        }
    }

    /** Returns the entry at the shared cursor without advancing the cursor. */
    record Peek(String topic) implements OnTopic {
        public Peek {
            TopicName.check(topic);
        }
    }

    /** Returns entries like {@link Get}, up to both limits, and at least one if any are unread. */
    record GetBatch(String topic, int maxEntries, int maxBytes) implements OnTopic {
        public GetBatch {
            TopicName.check(topic);
            Range.count(maxEntries);
            Range.bytes(maxBytes);
        }
    }

    /**
     * Returns entries like {@link GetBatch}, and reports how many were missed. The first entry of
     * the reply is a big-endian i64: the number of unread entries that retention removed before the
     * returned ones.
     */
    record GetCounted(String topic, int maxEntries, int maxBytes) implements OnTopic {
        public GetCounted {
            TopicName.check(topic);
            Range.count(maxEntries);
            Range.bytes(maxBytes);
        }
    }

    /** Returns the place of a named cursor. A new cursor is at the first retained entry. */
    record Cursor(String topic, String name) implements OnTopic {
        public Cursor {
            TopicName.check(topic);
            TopicName.checkCursor(name);
        }
    }

    /** Returns the topic's named cursors and their places as a JSON object. */
    record Cursors(String topic) implements OnTopic {
        public Cursors {
            TopicName.check(topic);
        }
    }

    /** Moves a named cursor forward to the next entry to read. It cannot move backward. */
    record Commit(String topic, String name, int segment, long offset) implements OnTopic {
        public Commit {
            TopicName.check(topic);
            TopicName.checkCursor(name);
            Range.segment(segment);
            Range.offset(offset);
        }
    }

    /**
     * Moves a named cursor from one place to another, in either direction. After a move backward,
     * the entries in between are redelivered. The request fails with {@code CURSOR_MOVED} if the
     * cursor is at neither place, so it is safe to repeat.
     */
    record Seek(String topic, String name, int segment, long offset, int toSegment, long toOffset)
            implements OnTopic {
        public Seek {
            TopicName.check(topic);
            TopicName.checkCursor(name);
            Range.segment(segment);
            Range.offset(offset);
            Range.segment(toSegment);
            Range.offset(toOffset);
        }
    }

    /**
     * Moves the shared cursor forward permanently. Segment 0 with offset 0 stands for the first
     * entry that still exists. An earlier place fails with {@code CURSOR_BACK}.
     */
    record Skip(String topic, int segment, long offset) implements OnTopic {
        public Skip {
            TopicName.check(topic);
            Range.segmentOrHeld(segment, offset);
        }

        /** Returns true if this request skips only entries that no longer exist. */
        public boolean isToNextHeld() {
            return segment == 0;
        }
    }

    /** Returns the names of the topics as a JSON array. */
    record Topics() implements Command {}

    /** Deletes a topic and all its entries. They cannot be recovered. */
    record Delete(String topic) implements OnTopic {
        public Delete {
            TopicName.check(topic);
        }
    }

    /**
     * Waits until there is an entry at a place, or the segment is sealed there. Segment 0 with
     * offset 0 stands for the shared cursor. The wait delays all later replies on the connection.
     */
    record Wait(String topic, int segment, long offset, int timeoutMillis) implements OnTopic {
        public Wait {
            TopicName.check(topic);
            Range.segmentOrShared(segment, offset);
            Range.timeout(timeoutMillis);
        }

        @Override
        public int waitMillis() {
            return timeoutMillis;
        }

        /** Returns true if this request waits at the shared cursor. */
        public boolean isAtSharedCursor() {
            return segment == 0;
        }
    }

    /**
     * Returns the place of the first entry that was appended at or after a time, or the end of the
     * topic if there is none.
     *
     * @param epochMillis the time in milliseconds since 1970, according to the clock of the node
     *     that appended the entry
     */
    record PlaceAt(String topic, long epochMillis) implements OnTopic {
        public PlaceAt {
            TopicName.check(topic);
            Range.epochMillis(epochMillis);
        }
    }

    /** Like {@link PlaceAt}, but searches one segment and defaults to its end. Used by nodes. */
    record PlaceIn(String topic, int segment, long epochMillis) implements OnTopic {
        public PlaceIn {
            TopicName.check(topic);
            Range.segment(segment);
            Range.epochMillis(epochMillis);
        }
    }

    /** Returns the server's identity and capabilities as JSON. */
    record Hello() implements Command {}

    /** Authenticates the connection. If tokens are required, only {@link Hello} may precede it. */
    record Auth(String token) implements Command {
        public Auth {
            if (token.isEmpty()) {
                throw new IllegalArgumentException("the token must not be empty");
            }
        }

        @Override
        public String toString() {
            return "AUTH (hidden)";
        }
    }

    /** Seals the topic's open segment and opens the next one. An empty segment stays open. */
    record Roll(String topic) implements OnTopic {
        public Roll {
            TopicName.check(topic);
        }
    }

    /**
     * Sets the read rule of the topic's shared cursor, which determines what happens to the cursor
     * if a node fails.
     *
     * @param rule {@code at-most-once}, {@code at-least-once}, or {@code as-node} to use each
     *     node's own setting. {@code at-most-once} is stored and sent under its older name, {@code
     *     strictly-at-once}, which every server version accepts.
     */
    record Reads(String topic, String rule) implements OnTopic {
        public Reads {
            TopicName.check(topic);
            rule = Range.readRule(rule);
        }
    }

    /** Makes the receiving node hand over its segments until {@link Undrain} or a restart. */
    record Drain() implements Command {}

    /** Reverses {@link Drain}, so that the receiving node may lead segments again. */
    record Undrain() implements Command {}

    /**
     * Makes the receiving node hand over its segments, leave the cluster and stop.
     *
     * @param force whether to leave even if this loses entries that no other node has
     */
    record Leave(boolean force) implements Command {

        String how() {
            return force ? "force" : "safe";
        }
    }

    /**
     * Removes a dead node from the cluster permanently.
     *
     * @param node the id of the node, at least 1
     * @param force whether to remove it even if this loses entries that no other node has
     */
    record Remove(int node, boolean force) implements Command {
        public Remove {
            Range.node(node);
        }

        String how() {
            return force ? "force" : "safe";
        }
    }

    /**
     * Sets the number of replicas for a topic, or selects the cluster's default with 0. The number
     * applies from the next segment, and existing segments are copied in the background.
     */
    record Replicas(String topic, int replicas) implements OnTopic {
        public Replicas {
            TopicName.check(topic);
            Range.replicas(0, replicas);
        }
    }

    /** Sets the number of replicas for all topics that have no setting of their own. */
    record Factor(int replicas) implements Command {
        public Factor {
            Range.replicas(1, replicas);
        }
    }

    /**
     * Sets the retention rule of a topic, or selects the cluster's rule if {@code rule} is empty.
     * Segments that exceed the rule are removed within a minute, and cannot be recovered.
     */
    record Keep(String topic, Optional<Retention> rule) implements OnTopic {
        public Keep {
            TopicName.check(topic);
            Objects.requireNonNull(rule, "rule");
        }
    }

    /** Sets the retention rule for all topics that have none of their own. */
    record KeepAll(Retention rule) implements Command {
        public KeepAll {
            Objects.requireNonNull(rule, "rule");
        }
    }

    /** Reports what a retention rule would remove from the topic now, without removing anything. */
    record Excess(String topic, Optional<Retention> rule) implements OnTopic {
        public Excess {
            TopicName.check(topic);
            Objects.requireNonNull(rule, "rule");
        }
    }

    /** Returns the size of each segment of a topic that the receiving node has in full. */
    record Sizes(String topic) implements OnTopic {
        public Sizes {
            TopicName.check(topic);
        }
    }

    /**
     * Sends entries of an open segment from its leader to a follower. The reply gives the number of
     * consecutive entries of the segment that the follower has stored.
     *
     * @param epoch the leader's epoch
     * @param offset the offset of the first entry
     * @param entries the entries, in the format that {@link Raw} returns
     */
    record Store(String topic, int segment, long epoch, long offset, List<Buffer> entries)
            implements OnTopic {
        public Store {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
            Range.count(entries.size());
            entries = List.copyOf(entries);
        }

        @Override
        public String toString() {
            return "STORE %s %d %d %d (%d entries)"
                    .formatted(topic, segment, epoch, offset, entries.size());
        }
    }

    /** Sends the place of the shared cursor from the open segment's leader to a follower. */
    record StoreCursor(String topic, int segment, long epoch, int cursorSegment, long cursorOffset)
            implements OnTopic {
        public StoreCursor {
            TopicName.check(topic);
            Range.segment(segment);
            Range.segment(cursorSegment);
            Range.offset(cursorOffset);
        }
    }

    /**
     * Stops a replica from accepting writes to the segment from a leader of an earlier epoch. The
     * reply describes the replica with {@code count}, {@code cursorSegment} and {@code
     * cursorOffset}.
     */
    record Fence(String topic, int segment, long epoch) implements OnTopic {
        public Fence {
            TopicName.check(topic);
            Range.segment(segment);
        }
    }

    /**
     * Makes the receiving node copy the first {@code count} entries of a closed segment from
     * another node. The reply is {@code OK} once the node has at least that many entries and
     * accepts no more. Until then, the request fails while the copy continues, and can be repeated.
     */
    record Copy(String topic, int segment, long count, int node) implements OnTopic {
        public Copy {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(count);
            Range.node(node);
        }
    }

    /**
     * Returns a segment's entries as they are stored, even those that clients cannot read yet. Each
     * is prefixed with the time of its append, as for {@link ReadTimed}.
     */
    record Raw(String topic, int segment, long offset, int maxBytes) implements OnTopic {
        public Raw {
            Range.bytes(maxBytes);
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
        }
    }

    /** Carries several requests between nodes. See {@link BulkFormat}. */
    record Bulk(List<Buffer> entries) implements Command {
        public Bulk {
            Range.count(entries.size());
            entries = List.copyOf(entries);
        }
    }
}
