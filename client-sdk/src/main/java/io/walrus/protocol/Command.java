package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.EncodedEntries;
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
        return EncodedEntries.bytesOf(entries());
    }

    /** Returns how long the server may wait for an entry before it replies, in milliseconds. */
    default int waitMillis() {
        return 0;
    }

    /** Returns the transactional id that the request uses, for which it needs a right. */
    default Optional<String> transactionalId() {
        return Optional.empty();
    }

    /** Returns this request without its prefixes, such as that of a {@link PinnedCommand}. */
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

    /** A command about transactions. See {@link TransactionCommand}. */
    non-sealed interface OfTransactions extends Command {}

    /** A command between nodes. See {@link WatchCommand}. */
    non-sealed interface OfWatches extends Command {}

    /** A command with a prefix. See {@link PinnedCommand}. */
    non-sealed interface Prefixed extends OnTopic {}

    /** A command whose type is not part of the API. Programs must not implement this. */
    non-sealed interface Internal extends Command {}

    /** An {@link Internal} command that applies to one topic. */
    non-sealed interface InternalOnTopic extends Internal, OnTopic {}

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

    /**
     * Returns the state of a topic as JSON.
     *
     * <p>The reply has these keys:
     *
     * <ul>
     *   <li>{@code topic_id}: The topic's id. A topic that is deleted and created again gets a
     *       higher one.
     *   <li>{@code partitions}, {@code partition}: The number of partitions of the topic, and the
     *       one that the other keys describe.
     *   <li>{@code partition_states}: For the plain name of a topic with several partitions, each
     *       one's {@code partition}, {@code topic_id}, {@code leader_node}, {@code
     *       current_segment}, {@code start_offset}, {@code last_sealed_entry_offset}, {@code
     *       missing_segments} and {@code given_up_segments}.
     *   <li>{@code start_offset}, {@code start_place}: The topic offset of the oldest readable
     *       entry, and its {@code segment} and {@code offset}.
     *   <li>{@code settings}: The topic's Kafka configs.
     *   <li>{@code compression}, {@code compaction}: {@code on} or {@code off}. The latter is
     *       absent instead of off, and is {@code awaits_opt_in} if an operator has yet to confirm
     *       the policy.
     *   <li>{@code compacted_segments}: The {@code start_offset}, {@code end_offset}, {@code
     *       records} and {@code tombstones} of each, if there are any. {@code sealed_segments} then
     *       counts offsets, and still lists the merged segments that places refer to.
     *   <li>{@code merged_segments}: For each run of old segments that is stored as one, the number
     *       of the last by that of the first. The other keys still list each of them. For a run
     *       that is folded in the object store, only {@code sealed_segments} does. It has just the
     *       total, under the first number, if such a run is more than 100,000 segments back and
     *       holds neither the start nor a cursor.
     *   <li>{@code current_segment}, {@code leader_node}: The open segment and its leader.
     *   <li>{@code open_segment_entries}: The number of entries in the open segment. Only its
     *       leader reports this.
     *   <li>{@code sealed_segments}, {@code segment_leaders}, {@code last_sealed_entry_offset}: The
     *       entry count of each sealed segment, the leader of each segment, and the number of
     *       entries up to the end of the consecutive sealed segments, including removed ones.
     *   <li>{@code segment_states}: The state of each segment: {@code open}, {@code sealed} or
     *       {@code sealing}. A sealing segment has lost its leader, and its count is not known yet.
     *   <li>{@code sealing_segments}: For each sealing segment, its former leader. GET waits for
     *       these segments.
     *   <li>{@code missing_segments}: The segments that no member can supply, whether or not they
     *       were given up.
     *   <li>{@code given_up_segments}: Those that an operator has given up.
     *   <li>{@code first_segment}: The first retained segment.
     *   <li>{@code removed_segments}: The entry counts of the last 100 segments that retention
     *       removed.
     *   <li>{@code reads}: The read rule of the shared cursor.
     *   <li>{@code retention}, {@code retention_of}: The retention rule in the format of {@code
     *       KEEP}, and whether it comes from the {@code topic} or the {@code cluster}.
     *   <li>{@code replicas}: The nodes that hold each segment.
     *   <li>{@code replicas_wanted}: The configured number of replicas.
     *   <li>{@code missing_replicas}: For each segment with too few replicas, how many are missing.
     *       A replica counts as missing if its node is down or draining, or if the segment's leader
     *       sees it lagging.
     * </ul>
     */
    record State(String topic) implements OnTopic {
        public State {
            TopicName.check(topic);
        }
    }

    /**
     * Returns the state of the node and its cluster as JSON.
     *
     * <p>The reply has these keys:
     *
     * <ul>
     *   <li>{@code id}, {@code state}, {@code current_term}, {@code current_leader}, {@code
     *       last_log_index}, {@code last_applied}, {@code membership_config}, {@code replication}:
     *       The state of the Raft group that holds the metadata. A node with a Kafka listener has a
     *       {@code kafka_addr} in {@code membership_config}.
     *   <li>{@code open_segments}: The open segments that this node leads ({@code led}), and their
     *       {@code entries}.
     *   <li>{@code draining}: The nodes that are being assigned no new segments.
     *   <li>{@code retention}: The cluster's default retention rule.
     *   <li>{@code feature_level}: The cluster's feature level.
     *   <li>{@code stalled}: The {@code count} of this node's seals, copies and rollovers that have
     *       made no progress for 10 seconds. {@code longest} lists up to ten, each with {@code
     *       operation}, {@code topic}, {@code segment}, {@code millis} and {@code cause}.
     *   <li>{@code clock_millis}, {@code steady_clock_millis}: This node's wall clock, with and
     *       without the jumps of the last ten minutes.
     *   <li>{@code clock_skew_millis}, {@code clock_warning}: How far this node's clock is ahead of
     *       the others. The warning is present only if the difference exceeds 2 seconds.
     *   <li>{@code disk_full}: Whether this node's disk had less than 8 MiB free at the last check.
     *   <li>{@code write_fault}: Why this node cannot write: {@code log_failed}, {@code disk_full}
     *       or {@code disk_hangs}, which includes a wait for a file descriptor. It is present only
     *       while the node cannot write.
     *   <li>{@code typical_sync_millis}: How long this node's recent syncs took, if it is known.
     *   <li>{@code sickness}: Why this node cannot lead, such as {@code disk_slow}.
     *   <li>{@code damaged_generations}: This node's damaged merged or compacted segments, if it
     *       has any.
     *   <li>{@code disk_forecast}: A sentence that says when this node's disk will be full and what
     *       to set. It is present only if that will happen within a month.
     *   <li>{@code replicas}: For the whole cluster: the replication {@code factor}, {@code
     *       segments_with_too_few} replicas, the number of {@code missing} replicas, and {@code
     *       lost_segments}. {@code lagging_segments} lack a replica only because a follower lags
     *       behind this node. {@code copying} lists the copies to this node, with {@code topic},
     *       {@code segment}, {@code entries} and {@code copied}.
     * </ul>
     */
    record Metrics() implements Command {}

    /**
     * Checks every node, and returns the cluster's health as JSON.
     *
     * <p>The reply has these keys:
     *
     * <ul>
     *   <li>{@code verdict}: {@code healthy}, {@code degraded} or {@code failing}.
     *   <li>{@code reasons}: The reasons, most serious first. Each has a {@code code}, its own
     *       {@code verdict}, a {@code count} of the affected partitions, segments or files, and a
     *       {@code message}. {@code fails_check} says whether it makes {@code walrus cluster
     *       health} exit with 1. {@code node} is present if the reason is about one node.
     *   <li>{@code feature_level}: The {@code current} level, the highest {@code possible} one, the
     *       {@code higher_levels} ({@code level}, {@code enables}, {@code oldest_release}), the
     *       {@code older_members} ({@code node}, and its {@code level} or 0 if unknown), and the
     *       work that is {@code waiting} for an upgrade. It is absent while the node starts or
     *       stops.
     *   <li>{@code checked_by}: The node that made the check.
     *   <li>{@code partly_checked}: The nodes that cannot report all faults.
     *   <li>{@code topics}, {@code partitions}: The numbers of topics and partitions on which the
     *       token has a right. Messages name no other topics.
     * </ul>
     *
     * <p>If another node sends {@code HEALTH}, the reply contains only the receiver's own lease and
     * faults.
     */
    record Health() implements Command {}

    /**
     * Permanently raises the cluster's feature level, unless it is already that high.
     *
     * <p>Fails with {@code UNSUPPORTED} if a member lacks the level.
     */
    record Upgrade(int level) implements Command {
        public Upgrade {
            if (level < 1) {
                throw new IllegalArgumentException(
                        "a feature level must be 1 or more, got " + level);
            }
        }
    }

    /**
     * Reports the scrubs of all nodes, which check the stored entries for damage.
     *
     * @param starts whether each node first starts a pass, unless one is running
     */
    record Scrub(boolean starts) implements Command {}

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
     *
     * <p>The reply is {@code OK <segment> <offset>}.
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
     *
     * <p>The reply is {@code OK <segment> <offset>}.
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
            return "APPENDP %s %s %s %s (%s entries)"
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

    /**
     * Returns entries of a segment, each after its append time: epoch millis, big-endian i64.
     *
     * <p>Reading a trimmed entry fails with {@code GONE}.
     */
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

    /**
     * Moves a named cursor forward to the next entry to read. It cannot move backward.
     *
     * <p>Moves a named cursor forward, and replies once a majority has the change on disk.
     * Repeating a commit succeeds. An earlier place fails with {@code CURSOR_BACK}, and a place
     * beyond the end of the segment with {@code BAD_REQUEST}.
     */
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

    /**
     * Returns the names of the topics as a JSON array.
     *
     * <p>The internal topics that hold the state of groups are not listed, and clients cannot write
     * to them.
     */
    record Topics() implements Command {}

    /**
     * Deletes a topic and all its entries. They cannot be recovered.
     *
     * <p>No append to it is acknowledged after the {@code OK}, and a new topic with the same name
     * starts empty.
     */
    record Delete(String topic) implements OnTopic {
        public Delete {
            TopicName.check(topic);
        }
    }

    /**
     * Waits until there is an entry at a place, or the segment is sealed there. Segment 0 with
     * offset 0 stands for the shared cursor. The wait delays all later replies on the connection.
     *
     * <p>If the segment's leader is unreachable at the timeout, the request waits a few more
     * seconds for a leader and then fails with {@code NO_LEADER}.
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
     * <p>Given-up segments are skipped. If the entry may be in a missing segment, the reply is the
     * start of that segment. Unless the time is {@link #END}, the reply is never after the first
     * record of an open transaction.
     *
     * @param epochMillis the time in milliseconds since 1970, according to the clock of the node
     *     that appended the entry
     */
    record PlaceAt(String topic, long epochMillis) implements OnTopic {
        /** The time that asks for the end of the topic, even within an open transaction. */
        public static final long END = Long.MAX_VALUE;

        /** The time that asks for the last stable offset. */
        public static final long STABLE_END = END - 1;

        public PlaceAt {
            TopicName.check(topic);
            Range.epochMillis(epochMillis);
        }
    }

    /**
     * Like {@link PlaceAt}, but searches one segment and defaults to its end. Used by nodes.
     *
     * <p>The reply is {@code OK <segment> <offset>}.
     */
    record PlaceIn(String topic, int segment, long epochMillis) implements OnTopic {
        public PlaceIn {
            TopicName.check(topic);
            Range.segment(segment);
            Range.epochMillis(epochMillis);
        }
    }

    /**
     * Returns the server's identity and capabilities as JSON.
     *
     * <p>Returns {@code server}, {@code version}, {@code node}, {@code frame_bytes_max}, {@code
     * frame_margin_bytes}, {@code record_bytes_max}, {@code records} (whether the cluster has
     * enabled records), {@code auth} (whether a token is required), and the supported {@code verbs}
     * and {@code prefixes}, such as {@code FOR}. Other nodes also get {@code store}, the id of the
     * data directory.
     */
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

    /**
     * Makes the receiving node hand over its segments until {@link Undrain} or a restart.
     *
     * <p>It gets no new ones until {@code UNDRAIN} or its next start. Fails with {@code NO_LEADER}
     * if no other node can take over.
     */
    record Drain() implements Command {}

    /**
     * Reverses {@link Drain}, so that the receiving node may lead segments again.
     *
     * <p>Fails with {@code UNKNOWN} if the cluster has not agreed within 5 seconds, in which case
     * the node keeps trying.
     */
    record Undrain() implements Command {}

    /**
     * Makes the receiving node hand over its segments, leave the cluster and stop.
     *
     * <p>{@code safe} first copies segments that would have too few replicas, and returns {@code
     * NO_LEADER} with the number of remaining segments if that takes more than 5 seconds. Copying
     * continues, so repeat the request. {@code force} gives up entries that only this node has.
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
     * <p>Fails with {@code BAD_REQUEST} if the node is alive. {@code how} is {@code safe} or {@code
     * force}, as for {@code LEAVE}.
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

    /**
     * Sets the number of replicas for all topics that have no setting of their own.
     *
     * <p>Sets the default number of replicas (1 to 7). A segment never has more replicas than there
     * are nodes.
     */
    record Factor(int replicas) implements Command {
        public Factor {
            Range.replicas(1, replicas);
        }
    }

    /**
     * Sets the retention rule of a topic, or selects the cluster's rule if {@code rule} is empty.
     * Segments that exceed the rule are removed within a minute, and cannot be recovered.
     *
     * <p>Replaces the topic's whole retention rule, including {@code unread}. The rule is {@code
     * everything}, {@code as-cluster}, or any of {@code age=MILLIS,bytes=N,entries=N,unread}, for
     * example {@code age=604800000,unread}.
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

    /**
     * Reports what a retention rule would remove from the topic now, without removing anything.
     *
     * <p>{@code EXCESS} reports what the rule would remove now as {@code segments}, {@code entries}
     * and {@code bytes} (of one replica). The open segment is included if it would be sealed and
     * removed immediately. {@code first_segment}, {@code kept_entries} and {@code kept_bytes}
     * describe what would remain, and {@code has_own_rule} shows whether the topic currently has
     * its own rule.
     */
    record Excess(String topic, Optional<Retention> rule) implements OnTopic {
        public Excess {
            TopicName.check(topic);
            Objects.requireNonNull(rule, "rule");
        }
    }

    /**
     * Returns the size of each segment of a topic that the receiving node has in full.
     *
     * <p>Returns {@code entries}, {@code bytes}, {@code oldestMillis} and {@code newestMillis} for
     * each segment of which the node has a complete copy.
     */
    record Sizes(String topic) implements OnTopic {
        public Sizes {
            TopicName.check(topic);
        }
    }

    /**
     * Sends entries of an open segment from its leader to a follower. The reply gives the number of
     * consecutive entries of the segment that the follower has stored.
     *
     * <p>The returned offset is the number of consecutive entries that the follower has stored. The
     * follower refuses if its copy is damaged, or if it has different bytes at one of these
     * offsets. The reply is {@code OK <segment> <offset>}.
     *
     * <p>In {@code STORE}, a write that contains records travels as a single entry: the time (i64),
     * the byte 255, the number of entries (i32), and then each entry's length (i32) and bytes, all
     * big-endian.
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
            return "STORE %s %s %s %s (%s entries)"
                    .formatted(topic, segment, epoch, offset, entries.size());
        }
    }

    /**
     * Sends the place of the shared cursor from the open segment's leader to a follower.
     *
     * <p>The reply is {@code OK}.
     */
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
     *
     * <p>Returns {@code count}, {@code isSealed}, {@code cursorSegment} and {@code cursorOffset}. A
     * damaged replica adds {@code damaged} (the offsets known to be unreadable) or {@code
     * isCursorDamaged}.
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
     *
     * <p>It copies from the given node, or failing that from another replica. Returns {@code
     * NO_LEADER} while the copy is in progress, and {@code DAMAGED} if damage prevents it. The
     * reply is {@code OK}.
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
     *
     * <p>The reply is {@code OK <nextSegment> <nextOffset> <count> <entries>} or {@code EMPTY}.
     */
    record Raw(String topic, int segment, long offset, int maxBytes) implements OnTopic {
        public Raw {
            Range.bytes(maxBytes);
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
        }
    }

    /**
     * Carries several requests between nodes. See {@link BulkFormat}.
     *
     * <p>Carries several {@code FENCE}, {@code COPY} or {@code RAW} requests, one per entry, and
     * returns their replies in the same order. They run concurrently and share their syncs. If the
     * replies exceed 8 MiB, some are left empty, and the sender repeats those requests separately.
     * The reply is {@code OK <count> <entries>}.
     */
    record Bulk(List<Buffer> entries) implements Command {
        public Bulk {
            Range.count(entries.size());
            entries = List.copyOf(entries);
        }
    }

    /**
     * Gives the cluster a new name in its object store, which separates it from its copies.
     *
     * @param adopts whether it also deletes the earlier objects when they expire
     */
    record ClaimStore(boolean adopts) implements Command {}

    /** Asks whether a node can read an object of at least this size. Only nodes may send it. */
    record HasObject(String key, long bytes) implements Command {
        public HasObject {
            if (!key.matches("[!-~]{1,400}") || bytes < 1) {
                throw new IllegalArgumentException(
                        "expected a key of 1 to 400 visible ASCII characters, and a size of at least 1");
            }
        }
    }

    /** Returns a page of the cluster's users, ACLs or quotas as JSON. */
    record ListPolicy(String json) implements Command {
        @Override
        public String toString() {
            return "POLICY";
        }
    }

    /** Changes users, ACLs and quotas, and returns warnings as JSON. It may contain passwords. */
    record SetPolicy(String json) implements Command {
        @Override
        public String toString() {
            return "POLSET (hidden)";
        }
    }

    /** Returns as JSON whether a user may do something, and which ACL decides. */
    record CheckPolicy(String json) implements Command {
        @Override
        public String toString() {
            return "POLCHECK";
        }
    }
}
