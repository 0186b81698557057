package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;

/** A request about the records, topic offsets or partitions of a topic. */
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
            entries.forEach(RecordFormat::decode);
        }

        @Override
        public String toString() {
            return "APPENDR %s %d %d %d (%d records)"
                    .formatted(topic, segment, producer, sequence, entries.size());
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

    /** Returns the place of the entry with a topic offset, which may be the end of the topic. */
    record Locate(String topic, long topicOffset) implements RecordCommand {
        public Locate {
            TopicName.check(topic);
            Range.offset(topicOffset);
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

    /** Removes the entries before a topic offset. They cannot be recovered. */
    record Trim(String topic, long topicOffset) implements RecordCommand {
        public Trim {
            TopicName.check(topic);
            Range.offset(topicOffset);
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
     * Returns a JSON object with the topic offset that each Kafka consumer group has committed in a
     * partition.
     */
    record Commits(String topic) implements RecordCommand {
        public Commits {
            TopicName.check(topic);
        }
    }

    /** Returns the latest numbered appends of each producer in a sealed segment. Used by nodes. */
    record Producers(String topic, int segment) implements RecordCommand {
        public Producers {
            TopicName.check(topic);
            Range.segment(segment);
        }
    }
}
