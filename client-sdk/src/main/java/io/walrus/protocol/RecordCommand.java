package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.ErrorToken;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A request about the records of a topic. Some requests about other subjects are declared here
 * because their names are part of the released API; a new one belongs in the type of its subject.
 */
public sealed interface RecordCommand extends Command.OnRecords {

    /** The maximum number of records in one append. */
    int BATCH_RECORDS_MAX = 200_000;

    /**
     * Appends records atomically, at consecutive offsets, and returns the place of the first.
     *
     * @param segment the only segment that may store them, or 0 for whichever is open
     * @param producer the id of the producer that numbers the records, or 0 if they have no numbers
     * @param sequence the sequence number of the first record
     * @param entries the records in {@link RecordFormat}
     */
    record Append(String topic, int segment, long producer, long sequence, List<Buffer> entries)
            implements RecordCommand {
        public Append {
            TopicName.check(topic);
            Range.segmentOrOpen(segment);
            Range.producer(producer);
            Range.sequence(sequence);
            entries = List.copyOf(entries);
            Range.records(entries.size());
            RecordFormat.check(entries);
        }

        @Override
        public String toString() {
            return "APPENDR %s %s %s %s (%s records)"
                    .formatted(topic, segment, producer, sequence, entries.size());
        }
    }

    /** An {@link Append} that fails with {@code WRONG_OFFSET} unless a condition holds. */
    sealed interface Conditional extends RecordCommand {

        /** Returns the only segment that may store the records, or 0 for whichever is open. */
        int segment();

        /** Returns the id of the producer, or 0 if the records have no numbers. */
        long producer();

        /** Returns the sequence number of the first record. */
        long sequence();

        /** Returns the topic offset since which the sender expects no change. */
        long expectedOffset();
    }

    /**
     * Like {@link Append}, but fails with {@code WRONG_OFFSET} unless the partition ends at the
     * topic offset {@code expectedOffset}. Numbered records must name their segment, so that a
     * delayed attempt cannot be stored in a later one.
     */
    record AppendIf(
            String topic,
            int segment,
            long producer,
            long sequence,
            long expectedOffset,
            List<Buffer> entries)
            implements RecordCommand, Conditional {

        public AppendIf {
            entries = new Append(topic, segment, producer, sequence, entries).entries();
            Range.offset(expectedOffset);
            if (producer != 0) {
                Range.segment(segment);
            }
        }

        /** Returns the message of {@code WRONG_OFFSET}. */
        public static String refusal(String partition, long expectedOffset, long end) {
            return ErrorToken.END.mark(
                    end,
                    "expected %s to end at offset %s, but it ends at %s; nothing was stored, check the latest entries before you try again"
                            .formatted(partition, expectedOffset, end));
        }

        /** Returns the end that a {@link #refusal} reports, or empty for other errors. */
        public static OptionalLong endIn(Reply.Err err) {
            return err.code() == ErrorCode.WRONG_OFFSET
                    ? ErrorToken.END.numberIn(err.message())
                    : OptionalLong.empty();
        }

        @Override
        public String toString() {
            return "APPENDIF %s %s %s %s %s (%s records)"
                    .formatted(topic, segment, producer, sequence, expectedOffset, entries.size());
        }
    }

    /**
     * Like {@link AppendIf}, but requires only that the key of the first record has no record at or
     * after {@code expectedOffset}. The reply has the segment and the <em>topic offset</em> of the
     * first record.
     *
     * @param partitions the number of partitions by which the key was routed, or 0 if it was not.
     *     The append is refused if the topic has more.
     */
    record AppendIfUnchanged(
            String topic,
            int segment,
            long producer,
            long sequence,
            int partitions,
            long expectedOffset,
            List<Buffer> entries)
            implements Conditional {

        public AppendIfUnchanged {
            entries =
                    new AppendIf(topic, segment, producer, sequence, expectedOffset, entries)
                            .entries();
            if (partitions != 0) {
                Range.partitions(partitions);
            }
            if ((entries.get(0).getByte(0) & RecordFormat.KEY) == 0) {
                throw new IllegalArgumentException(
                        "the first record must have the key of the condition, but has none");
            }
        }

        /**
         * Returns the message of {@code WRONG_OFFSET}, which {@link AppendIf#endIn} reads.
         *
         * @param grownTo the topic's number of partitions if that is the reason, or else 0
         */
        public static String refusal(String partition, long expectedOffset, long end, int grownTo) {
            String why;
            if (grownTo > 0) {
                why =
                        ErrorToken.GROWN.mark(
                                "the topic now has %s partitions, so the key may have left %s"
                                        .formatted(grownTo, partition));
            } else if (expectedOffset > end) {
                why = "offset %s is beyond the end of %s".formatted(expectedOffset, partition);
            } else {
                why =
                        "the key has changed in %s since offset %s, or that offset is too old to check"
                                .formatted(partition, expectedOffset);
            }
            return ErrorToken.END.mark(
                    end, why + "; nothing was stored, read the key again before you retry");
        }

        @Override
        public String toString() {
            return "APPENDK %s %s %s %s %s %s (%s records)"
                    .formatted(
                            topic,
                            segment,
                            producer,
                            sequence,
                            partitions,
                            expectedOffset,
                            entries.size());
        }
    }

    /** Reads like {@link Command.Read}, but returns each entry as a {@link StoredRecord}. */
    record Read(String topic, int segment, long offset, int maxBytes) implements RecordCommand {
        public Read {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
            Range.bytes(maxBytes);
        }
    }

    /**
     * Scans about {@code maxBytes} of a partition from a topic offset, and returns the committed
     * records that have one key, together with the offset at which to continue.
     */
    record ReadKey(String topic, long fromOffset, int maxBytes, Buffer key)
            implements RecordCommand {
        public ReadKey {
            TopicName.check(topic);
            Range.offset(fromOffset);
            Range.bytes(maxBytes);
            Objects.requireNonNull(key, "key");
        }

        @Override
        public List<Buffer> entries() {
            return List.of(key);
        }

        @Override
        public String toString() {
            return "READKEY %s %s %s (%s bytes)"
                    .formatted(topic, fromOffset, maxBytes, key.length());
        }
    }

    /** Reads like {@link ReadKey}, but one reply may have records of several segments. */
    record History(ReadKey read) implements RecordCommand {
        @Override
        public String topic() {
            return read.topic();
        }

        @Override
        public List<Buffer> entries() {
            return read.entries();
        }

        @Override
        public String toString() {
            return read.toString().replaceFirst("READKEY", "HISTORY");
        }
    }

    /**
     * Consumes entries at the shared cursor like {@link Command.GetBatch}, but returns each as a
     * {@link StoredRecord}, together with the place after the last one.
     */
    record Get(String topic, int maxEntries, int maxBytes) implements RecordCommand {
        public Get {
            TopicName.check(topic);
            Range.count(maxEntries);
            Range.bytes(maxBytes);
        }
    }

    /**
     * Returns the place of the entry with a topic offset, which may be the end of the topic.
     *
     * <p>Fails with {@code GONE} before the start, and with {@code BAD_REQUEST} beyond the end.
     */
    record Locate(String topic, long topicOffset) implements RecordCommand {
        public Locate {
            TopicName.check(topic);
            Range.offset(topicOffset);
        }
    }

    /**
     * Replies like {@link Offsets}, once the partition's leader knows that the topic has at least
     * this many partitions. Every {@link AppendIfUnchanged} that was routed by a lower number is
     * then either before the end, or will be refused.
     */
    record Settle(String topic, int partitions) implements RecordCommand {
        public Settle {
            TopicName.check(topic);
            Range.partitions(partitions);
        }
    }

    /** Returns the topic offset of a place as the JSON key {@code offset}. */
    record OffsetOf(String topic, int segment, long offset) implements RecordCommand {
        public OffsetOf {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
        }
    }

    /**
     * Returns the range of retained topic offsets as the JSON keys {@code start} and {@code end}.
     */
    record Offsets(String topic) implements RecordCommand {
        public Offsets {
            TopicName.check(topic);
        }
    }

    /**
     * Returns only the keys {@code topic_id}, {@code partitions}, {@code current_segment} and
     * {@code leader_node} of {@link Command.State}, so the reply does not grow with a partition's
     * history.
     */
    record Leader(String topic) implements RecordCommand {
        public Leader {
            TopicName.check(topic);
        }
    }

    /**
     * Removes the entries before a topic offset. They cannot be recovered.
     *
     * <p>An offset before the start changes nothing, and one beyond the end fails with {@code
     * BAD_REQUEST}. The trim stops at the first record of an open transaction.
     */
    record Trim(String topic, long topicOffset) implements RecordCommand {
        public Trim {
            TopicName.check(topic);
            Range.offset(topicOffset);
        }
    }

    /**
     * Counts the {@code entries} that remain among the topic offsets {@code [from, to)}, without
     * the holes. If {@code exact} is false in the JSON reply, the number is an upper bound.
     */
    record Count(String topic, long from, long to) implements RecordCommand {
        public Count {
            TopicName.check(topic);
            Range.offset(from);
            Range.offset(to);
        }
    }

    /** Deletes a named cursor, if it exists, in one partition or in all partitions of a topic. */
    record DeleteCursor(String topic, String name) implements RecordCommand {
        public DeleteCursor {
            TopicName.check(topic);
            TopicName.checkCursor(name);
        }
    }

    /**
     * Between nodes: a request to the coordinator of a named cursor.
     *
     * @param topic the coordinator's own partition
     * @param partition the partition that has the cursor, whose id is {@code partitionId}
     * @param delegation the number under which the coordinator holds the cursor, or 0 to ask it to
     *     take the cursor over
     * @param offset where to move the cursor in its segment, unless it is further ahead
     * @param releases whether to return the cursor to the metadata instead
     */
    record CursorCall(
            String topic,
            String partition,
            long partitionId,
            String name,
            long delegation,
            long offset,
            boolean releases)
            implements RecordCommand {
        public CursorCall {
            TopicName.check(topic);
            TopicName.check(partition);
            TopicName.checkCursor(name);
            Range.offset(offset);
        }
    }

    /** Deletes the key indexes of a topic on all nodes. Later reads by key build them again. */
    record DropKeyIndex(String topic) implements RecordCommand {
        public DropKeyIndex {
            TopicName.check(topic);
        }
    }

    /** Creates a topic with that many partitions, or adds partitions to an existing topic. */
    record Partitions(String topic, int count) implements RecordCommand {
        public Partitions {
            TopicName.check(topic);
            Range.partitions(count);
        }
    }

    /**
     * Creates a topic together with its settings, or not at all. An existing topic is not changed.
     * The JSON reply's {@code matches} says whether the topic has everything that was asked for.
     *
     * @param replicas the number of replicas, or 0 for the cluster's default
     * @param rule the retention rule, or empty for the cluster's
     * @param settings those of a {@link ConfigCommand}, or none
     */
    record Create(
            String topic,
            int partitions,
            int replicas,
            Optional<Retention> rule,
            Map<String, String> settings)
            implements RecordCommand {
        private static final String NO_SETTINGS = "-";

        public Create {
            TopicName.check(topic);
            Range.partitions(partitions);
            Range.replicas(0, replicas);
            settings =
                    settings.isEmpty() ? Map.of() : new ConfigCommand(topic, settings).settings();
        }

        static Create read(Arguments in) {
            String topic = in.name();
            return new Create(
                    topic, in.integer(), in.integer(), in.retention(), parse(topic, in.text()));
        }

        private static Map<String, String> parse(String topic, String text) {
            return text.equals(NO_SETTINGS)
                    ? Map.of()
                    : ConfigCommand.parse(topic, text).settings();
        }

        void write(ArgumentWriter out) {
            out.number(partitions)
                    .number(replicas)
                    .word(Retention.word(rule))
                    .word(
                            settings.isEmpty()
                                    ? NO_SETTINGS
                                    : new ConfigCommand(topic, settings).text());
        }
    }

    /**
     * Returns a JSON object with the topic offset that each Kafka consumer group has committed in a
     * partition.
     */
    record Commits(String topic) implements RecordCommand, KafkaCommand {
        public Commits {
            TopicName.check(topic);
        }
    }

    /** Returns the place of a partition's shared cursor, without moving it. */
    record SharedCursor(String topic) implements RecordCommand {
        public SharedCursor {
            TopicName.check(topic);
        }
    }

    /**
     * Lists the Kafka consumer groups in one partition of the internal offsets topic, with the
     * topics that they read. Only nodes may send it.
     *
     * <p>{@code groups} maps each to the topics that it reads, {@code states} is like the reply to
     * {@code KREADERS}, and {@code omitted} counts the groups that did not fit in the reply.
     */
    record KafkaGroups(String topic) implements RecordCommand, KafkaCommand {
        public KafkaGroups {
            TopicName.check(topic);
        }
    }

    /**
     * Waits like {@link Command.Wait} in several partitions of a topic, and returns a JSON array of
     * the partitions that should be read. The array is empty at the timeout.
     *
     * @param entries one {@linkplain #place encoded place} for each partition
     */
    record WaitAny(String topic, int waitMillis, List<Buffer> entries) implements RecordCommand {

        /** The maximum number of places in one request. */
        public static final int PLACES_MAX = 128;

        private static final int PLACE_BYTES = 16;

        public WaitAny {
            TopicName.check(topic);
            Range.timeout(waitMillis);
            entries = List.copyOf(entries);
            if (entries.isEmpty() || entries.size() > PLACES_MAX) {
                throw new IllegalArgumentException(
                        "expected 1 to %d places, got %d".formatted(PLACES_MAX, entries.size()));
            }
            for (Buffer place : entries) {
                if (place.length() != PLACE_BYTES) {
                    throw new IllegalArgumentException(
                            "a place must have %d bytes, got %d"
                                    .formatted(PLACE_BYTES, place.length()));
                }
                Range.segment(place.getIntLE(4));
                Range.offset(place.getLongLE(8));
            }
        }

        /** Encodes a place as {@code [i32 partition][i32 segment][i64 offset]}, little-endian. */
        public static Buffer place(int partition, int segment, long offset) {
            return Buffer.buffer(PLACE_BYTES)
                    .appendIntLE(partition)
                    .appendIntLE(segment)
                    .appendLongLE(offset);
        }

        /** Returns the partition of the place at an index. */
        public int partition(int index) {
            return entries.get(index).getIntLE(0);
        }

        /** Returns the WAIT for the place at an index, given the name of its partition. */
        public Command.Wait waitAt(int index, String partition) {
            Buffer place = entries.get(index);
            return new Command.Wait(partition, place.getIntLE(4), place.getLongLE(8), waitMillis);
        }
    }

    /**
     * Returns the latest numbered appends of each producer in a sealed segment. Used by nodes.
     *
     * <p>The reply is {@code OK <payload>} or {@code EMPTY}.
     */
    record Producers(String topic, int segment) implements RecordCommand {
        public Producers {
            TopicName.check(topic);
            Range.segment(segment);
        }
    }
}
