package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;

/**
 * A request of {@code walrus backup} or {@code walrus restore}. All of them require the admin right
 * on all topics.
 */
public sealed interface BackupCommand extends Command.OfBackups {

    /**
     * Returns the cluster's settings and the next 2,000 partitions in the order of their ids,
     * including internal ones.
     *
     * @param afterId the last id of the previous reply, or 0
     */
    record Catalog(long afterId) implements BackupCommand {}

    /**
     * Returns the settings, cursors and segments of a partition. No cursor is beyond the segments.
     */
    record Snapshot(String topic) implements BackupCommand, Command.OnRecords {
        public Snapshot {
            TopicName.check(topic);
        }
    }

    /** Returns stored entries like {@link Command.Raw}, from any node that holds the segment. */
    record Dump(String topic, int segment, long offset, int maxBytes)
            implements BackupCommand, Command.OnRecords {
        public Dump {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
            Range.bytes(maxBytes);
        }
    }

    /**
     * Returns the {@link EntriesDigest} of entries as {@link Dump} would return them, so that a
     * backup can check a block without reading it again.
     */
    record Digest(String topic, int segment, long offset, int count)
            implements BackupCommand, Command.OnRecords {
        private static final int COUNT_MAX = 1_000_000;

        public Digest {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
            if (count < 1 || count > COUNT_MAX) {
                throw new IllegalArgumentException(
                        "the count must be between 1 and %d, got %d".formatted(COUNT_MAX, count));
            }
        }
    }

    /**
     * Performs one step of a restore.
     *
     * @param step a JSON object that describes the step
     */
    record Restore(Buffer step) implements BackupCommand {
        @Override
        public List<Buffer> entries() {
            return List.of(step);
        }
    }

    /**
     * Stores entries of a segment that is being restored, and returns how many its replicas have.
     *
     * @param replicas the topic's number of replicas, or 0 for the cluster default
     * @param total the number of entries in the whole segment
     * @param entries the entries from {@code offset} on, as {@link Dump} returns them
     */
    record Load(
            String partition,
            long topicId,
            int replicas,
            int segment,
            long total,
            long offset,
            List<Buffer> entries)
            implements BackupCommand {
        public Load {
            TopicName.check(partition);
            Range.replicas(0, replicas);
            Range.segment(segment);
            Range.offset(offset);
            entries = List.copyOf(entries);
            Range.records(entries.size());
            Range.offset(total);
        }

        @Override
        public String toString() {
            return "LOAD %s %d %d (%d entries)"
                    .formatted(partition, segment, offset, entries.size());
        }
    }
}
