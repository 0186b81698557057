package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A well-formed request. Its {@link #verb()} tells the kind, so that a switch over it is complete.
 *
 * <p>Names are checked by the constructors ({@link TopicName}), numbers too; what breaks a rule is
 * an {@link IllegalArgumentException}. Offsets are 0-based within their segment; segments count
 * from 1. No {@code toString} shows payload bytes or tokens.
 */
public sealed interface Command extends Request {

    /** The most entries in one batch, either way. */
    int BATCH_ENTRIES_MAX = 2_000;

    /** The word on the wire, one for each of the records here. */
    default Verb verb() {
        return VerbIndex.of(this);
    }

    /** The entries that the request carries; most carry none. */
    default List<Buffer> entries() {
        return List.of();
    }

    /** The bytes of all its entries. */
    default long entryBytes() {
        long bytes = 0;
        for (Buffer entry : entries()) {
            bytes += entry.length();
        }
        return bytes;
    }

    /** How long the server may hold the request while it has no entry for it. */
    default int waitMillis() {
        return 0;
    }

    /** This request without the prefix of {@link PinnedCommand}. */
    default Command unpinned() {
        return this;
    }

    /** Every command that speaks of one topic, and can be routed by it. */
    sealed interface OnTopic extends Command {
        /** The topic's name, checked. */
        String topic();
    }

    /** Every command about a group of a topic: see {@link GroupCommand}. */
    non-sealed interface OnGroup extends OnTopic {}

    /** A request behind a prefix: see {@link PinnedCommand}. */
    non-sealed interface Prefixed extends OnTopic {}

    /** Creates the topic, or finds that it exists; {@code OK} both times. */
    record Register(String topic) implements OnTopic {
        public Register {
            TopicName.check(topic);
        }
    }

    /**
     * Appends one entry, which may be empty; answered by {@code OK} once it is stored as promised.
     */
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

    /** Takes the next entry under the topic's shared cursor, which moves on. */
    record Get(String topic) implements OnTopic {
        public Get {
            TopicName.check(topic);
        }
    }

    /** Asks how the topic stands, as JSON. */
    record State(String topic) implements OnTopic {
        public State {
            TopicName.check(topic);
        }
    }

    /** Asks how the cluster stands, as JSON. */
    record Metrics() implements Command {}

    /** Reads one entry by its place; no cursor moves. */
    record Fetch(String topic, int segment, long offset) implements OnTopic {
        public Fetch {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
        }
    }

    /** Like {@link Put}, and answered with the place of the entry. */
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
     * Like {@link Append}, and refused unless that segment is the open one: what nodes send each
     * other, so that a late request never lands behind its successors.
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

    /**
     * Appends 1 to {@value #BATCH_ENTRIES_MAX} entries, all or nothing; answered with the place of
     * the first.
     */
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
     * Like {@link AppendBatch}, and refused unless that segment is the open one: what nodes send
     * each other, so that a late batch never lands behind its successors.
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
     * Appends 1 to {@value #BATCH_ENTRIES_MAX} numbered entries to exactly that segment, all or
     * nothing; answered with the place of the first. Entries that the segment has already under
     * that producer and sequence are not written again: the answer is their place.
     *
     * @param producer who numbers the entries, from 0
     * @param sequence the first entry's number, from 0; the others' follow it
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

    /** Asks where a sealed segment has the entry of that producer and sequence, if it has it. */
    record Find(String topic, int segment, long producer, long sequence) implements OnTopic {
        public Find {
            TopicName.check(topic);
            Range.segment(segment);
            Range.producer(producer);
            Range.sequence(sequence);
        }
    }

    /**
     * Reads entries from a place on, until their payloads reach {@code maxBytes}; at least one if
     * there is one.
     */
    record Read(String topic, int segment, long offset, int maxBytes) implements OnTopic {
        public Read {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
            Range.bytes(maxBytes);
        }
    }

    /**
     * Reads entries of one segment, each behind the time at which it was appended (i64, big-endian,
     * milliseconds since 1970).
     */
    record ReadTimed(String topic, int segment, long offset, int maxBytes) implements OnTopic {
        public ReadTimed {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
            Range.bytes(maxBytes);
        }
    }

    /** Looks at the next entry under the shared cursor, which stays. */
    record Peek(String topic) implements OnTopic {
        public Peek {
            TopicName.check(topic);
        }
    }

    /**
     * Like many {@link Get} at once: takes entries until one of the limits is reached; at least one
     * if there is one.
     */
    record GetBatch(String topic, int maxEntries, int maxBytes) implements OnTopic {
        public GetBatch {
            TopicName.check(topic);
            Range.count(maxEntries);
            Range.bytes(maxBytes);
        }
    }

    /**
     * Like {@link GetBatch}, for clients that want to know what they missed. The first entry of the
     * reply is a number (i64, big-endian): how many entries retention removed before the others,
     * unread.
     */
    record GetCounted(String topic, int maxEntries, int maxBytes) implements OnTopic {
        public GetCounted {
            TopicName.check(topic);
            Range.count(maxEntries);
            Range.bytes(maxBytes);
        }
    }

    /** Asks for the position of a named cursor; a new one is at the first retained entry. */
    record Cursor(String topic, String name) implements OnTopic {
        public Cursor {
            TopicName.check(topic);
            TopicName.check(name);
        }
    }

    /** Lists the topic's named cursors and where they stand, as a JSON object. */
    record Cursors(String topic) implements OnTopic {
        public Cursors {
            TopicName.check(topic);
        }
    }

    /**
     * Moves a named cursor forward to a place: the next entry its reader wants. Going back is
     * refused.
     */
    record Commit(String topic, String name, int segment, long offset) implements OnTopic {
        public Commit {
            TopicName.check(topic);
            TopicName.check(name);
            Range.segment(segment);
            Range.offset(offset);
        }
    }

    /**
     * Moves a named cursor from where it stands to any other place, back as well: its reader gets
     * again what it has had. Refused if it stands elsewhere, so that a repeat does no harm.
     */
    record Seek(String topic, String name, int segment, long offset, int toSegment, long toOffset)
            implements OnTopic {
        public Seek {
            TopicName.check(topic);
            TopicName.check(name);
            Range.segment(segment);
            Range.offset(offset);
            Range.segment(toSegment);
            Range.offset(toOffset);
        }
    }

    /**
     * Moves the shared cursor forward to a place, for good; segment 0 offset 0 stands for the first
     * entry that is still there. Going back is refused.
     */
    record Skip(String topic, int segment, long offset) implements OnTopic {
        public Skip {
            TopicName.check(topic);
            Range.segmentOrHeld(segment, offset);
        }

        /** Whether it moves over what is gone, and no further. */
        public boolean isToNextHeld() {
            return segment == 0;
        }
    }

    /** Lists the topics, as a JSON array of names. */
    record Topics() implements Command {}

    /** Removes the topic and everything in it, for good. */
    record Delete(String topic) implements OnTopic {
        public Delete {
            TopicName.check(topic);
        }
    }

    /**
     * Waits until there is something at a place, or the segment was sealed there; segment 0 offset
     * 0 stands for the shared cursor. Holds back every later reply of the connection meanwhile.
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

        /** Whether the place waited for is that of the shared cursor. */
        public boolean isAtSharedCursor() {
            return segment == 0;
        }
    }

    /**
     * Asks for the first place whose entry was appended at or after a time; the end of the topic if
     * there is none yet.
     *
     * @param epochMillis since 1970, by the clock of the node that appended
     */
    record PlaceAt(String topic, long epochMillis) implements OnTopic {
        public PlaceAt {
            TopicName.check(topic);
            Range.epochMillis(epochMillis);
        }
    }

    /**
     * Like {@link PlaceAt} within one segment, whose end is answered if it has no such entry: what
     * nodes ask each other.
     */
    record PlaceIn(String topic, int segment, long epochMillis) implements OnTopic {
        public PlaceIn {
            TopicName.check(topic);
            Range.segment(segment);
            Range.epochMillis(epochMillis);
        }
    }

    /** Asks the server what it is and what it serves, as JSON. */
    record Hello() implements Command {}

    /**
     * Shows the connection's token; asked of servers that want one, before anything else but {@link
     * Hello}.
     */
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

    /** Seals the topic's open segment, whatever is in it, and opens the next one. */
    record Roll(String topic) implements OnTopic {
        public Roll {
            TopicName.check(topic);
        }
    }

    /**
     * Sets what the topic's shared cursor promises about a node that dies.
     *
     * @param rule {@code at-most-once}, {@code at-least-once}, or {@code as-node}: what each node
     *     was told at its start. The first is kept and sent as {@code strictly-at-once}, its
     *     released name, because servers of every version take that one.
     */
    record Reads(String topic, String rule) implements OnTopic {
        public Reads {
            TopicName.check(topic);
            rule = Range.readRule(rule);
        }
    }

    /** Hands over what the node leads; it leads nothing until {@link Undrain} or a restart. */
    record Drain() implements Command {}

    /** Ends what {@link Drain} began: the asked node may be given segments again. */
    record Undrain() implements Command {}

    /**
     * Has the asked node hand over all that it leads, leave the cluster and stop.
     *
     * @param force also if entries become unreadable because this node alone holds them
     */
    record Leave(boolean force) implements Command {

        /** How it is written: {@code safe} or {@code force}. */
        String how() {
            return force ? "force" : "safe";
        }
    }

    /**
     * Has the cluster forget another node, which is gone for good.
     *
     * @param node its id, from 1
     * @param force also if entries cannot be read any more because only that node held them
     */
    record Remove(int node, boolean force) implements Command {
        public Remove {
            Range.node(node);
        }

        /** How it is written: {@code safe} or {@code force}. */
        String how() {
            return force ? "force" : "safe";
        }
    }

    /**
     * Sets how many replicas the topic's segments are to have, from the next one on; older ones are
     * copied in the background. 0: as many as the cluster says.
     */
    record Replicas(String topic, int replicas) implements OnTopic {
        public Replicas {
            TopicName.check(topic);
            Range.replicas(0, replicas);
        }
    }

    /** The same for all topics that have no number of their own. */
    record Factor(int replicas) implements Command {
        public Factor {
            Range.replicas(1, replicas);
        }
    }

    /**
     * Sets how much of the topic is kept; empty: as much as the cluster says. What is beyond that
     * is removed for good within a minute.
     */
    record Keep(String topic, Optional<Retention> rule) implements OnTopic {
        public Keep {
            TopicName.check(topic);
            Objects.requireNonNull(rule, "rule");
        }
    }

    /** The same for all topics that have no rule of their own. */
    record KeepAll(Retention rule) implements Command {
        public KeepAll {
            Objects.requireNonNull(rule, "rule");
        }
    }

    /** Asks what such a rule would remove from the topic now; removes nothing. */
    record Excess(String topic, Optional<Retention> rule) implements OnTopic {
        public Excess {
            TopicName.check(topic);
            Objects.requireNonNull(rule, "rule");
        }
    }

    /** Asks a node how much it has of each segment of a topic. */
    record Sizes(String topic) implements OnTopic {
        public Sizes {
            TopicName.check(topic);
        }
    }

    /**
     * Entries of an open segment, from its leader to a replica. Answered by how many entries of the
     * segment the replica has stored in a row.
     *
     * @param epoch the epoch under which the leader writes
     * @param offset the first one's
     * @param entries as {@link Raw} returns them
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

    /** Where the topic's shared cursor stands, from the leader of the open segment to a replica. */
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
     * Has a replica take nothing more from the leader that wrote the segment before that epoch.
     * Answered by {@code count}, {@code cursorSegment} and {@code cursorOffset}: what it has.
     */
    record Fence(String topic, int segment, long epoch) implements OnTopic {
        public Fence {
            TopicName.check(topic);
            Range.segment(segment);
        }
    }

    /**
     * Has a node copy a segment that takes no more entries from another one, up to that count.
     * Answered by OK when it has so many entries or more and takes no other ones. Before, it
     * refuses, goes on copying, and can be asked again.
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
     * Entries of a segment as the log keeps them, whether they may be read yet or not, each behind
     * the time at which it was appended (i64, big-endian, milliseconds since 1970).
     */
    record Raw(String topic, int segment, long offset, int maxBytes) implements OnTopic {
        public Raw {
            Range.bytes(maxBytes);
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
        }
    }
}
