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
     * <p>Returns the settings of the {@code cluster}, and the {@code name} and {@code id} of up to
     * 2,000 {@code partitions} with a higher id, in order. Internal topics are included and marked
     * {@code internal}. {@code restoring} is the id of the backup whose restore of the whole
     * cluster is unfinished, if any. {@code restoring_topics} is null, or has the {@code backup},
     * {@code topics} and {@code first_id} of an unfinished restore of single topics.
     *
     * @param afterId the last id of the previous reply, or 0
     */
    record Catalog(long afterId) implements BackupCommand {}

    /**
     * Returns the settings, cursors and segments of a partition. No cursor is beyond the segments.
     *
     * <p>Returns one partition's {@code settings}, shared {@code cursor}, {@code named_cursors},
     * {@code trim}, {@code producers}, {@code base_offset} and {@code removed_counts}. It also
     * lists the {@code segments}.
     *
     * <p>In a {@code SNAPSHOT}, each segment has a {@code number}, {@code epoch} and {@code count},
     * and no cursor is beyond these counts. A segment that is {@code lost} may also be {@code
     * given_up} and {@code skipped}, and have the time of its last entry in {@code newest_millis}.
     */
    record Snapshot(String topic) implements BackupCommand, Command.OnRecords {
        public Snapshot {
            TopicName.check(topic);
        }
    }

    /**
     * Returns stored entries like {@link Command.Raw}, from any node that holds the segment.
     *
     * <p>Read only up to the count that {@code SNAPSHOT} returned. A batch is never divided, so the
     * reply may exceed the frame limit. The reply is {@code OK <nextSegment> <nextOffset> <count>
     * <entries>} or {@code EMPTY}.
     */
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
     *
     * <p>Returns {@code sha256}, the digest of 1 to 1,000,000 entries as {@code DUMP} returns them,
     * including their timestamps, each preceded by its length in 4 little-endian bytes. The entries
     * must exist.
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
     * <p>The payload is a JSON object with the id of the {@code backup} and the {@code step}. The
     * reply is {@code OK}.
     *
     * <p>These are the steps:
     *
     * <ul>
     *   <li>{@code begin}: Starts or resumes a restore. Fails if the cluster has topics. Further
     *       keys: {@code cluster}, and the number of {@code partitions}.
     *   <li>{@code begin-topics}: Starts or resumes a restore into a cluster that is in use. It
     *       reserves the names, and consecutive ids from {@code first_id}, which {@code LOAD} and
     *       {@code stage} must use. Fails if a topic exists. Further keys: the new names of the
     *       {@code topics}, and the number of {@code partitions}, including those of groups.
     *   <li>{@code stage}: Records a partition without making it visible. Earlier segments that
     *       were already staged are kept. Further keys: {@code snapshot}, with {@code holders} and
     *       {@code size} added to each segment that has entries.
     *   <li>{@code finish}: Publishes all staged partitions. Fails if the numbers do not match, or
     *       if the restore has already finished. Further keys: the numbers of {@code partitions}
     *       and {@code lost_segments}.
     *   <li>{@code abort}: Abandons the restore, if it is unfinished.
     * </ul>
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
     * <p>Stores entries from {@code DUMP} on the replicas of a segment that is being restored, and
     * seals it at {@code total} entries. Continue at the returned {@code stored}. The last reply
     * has the segment's {@code holders} and {@code size}.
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
