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
     * {@code topics} and {@code first_id} of an unfinished restore of single topics. The {@code
     * cluster} has {@code transactions} set to true once it has transaction coordinators. {@code
     * compression} is true from feature level 10 on, where backups are compressed and every node
     * knows {@link LoadPacked}. {@code policy} is true if the cluster has users, ACLs or quotas, or
     * enforces logins.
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
     *
     * <p>A partition with a compacted segment, and any partition of a cluster that uses
     * transactions, is refused as {@code UNSUPPORTED}; see {@link SnapshotExtended}.
     */
    record Snapshot(String topic) implements BackupCommand, Command.OnRecords {
        public Snapshot {
            TopicName.check(topic);
        }
    }

    /**
     * Like {@link Snapshot}, for a client that can back up compacted segments and transactions.
     *
     * <p>The partition may have a {@code compaction} with the {@code generation} of its latest pass
     * and its {@code cleaned_offset}. A segment may be {@code compacted}, with its {@code
     * generation}, {@code records}, {@code tombstones}, {@code parts} and {@code size}. Its {@code
     * count} then includes the holes, and the next segment's number may be higher by more than one.
     *
     * <p>A partition that has had transactions has {@code transactions}, in which {@code aborted}
     * lists {@code [transaction, firstSegment, endSegment]} for those that are aborted or open. A
     * transaction that is not listed, and has no marker in the segment of a record, is committed.
     */
    record SnapshotExtended(String topic) implements BackupCommand, Command.OnRecords {
        public SnapshotExtended {
            TopicName.check(topic);
        }
    }

    /**
     * Keeps all nodes from starting to compact a partition, so that a backup can finish. A pass
     * that has begun continues. The pause is not stored, and a node that is down misses it.
     *
     * <p>For the internal topic of the transaction coordinators, it holds back all commits instead,
     * and waits until the earlier ones have taken effect. The reply then has a {@code mark}. If two
     * marks are equal, nothing was committed between them.
     *
     * @param millis how long the pause lasts from now on, up to ten minutes; 0 ends it
     */
    record Pause(String topic, int millis) implements BackupCommand, Command.OnRecords {
        private static final int MILLIS_MAX = 600_000;

        public Pause {
            TopicName.check(topic);
            if (millis < 0 || millis > MILLIS_MAX) {
                throw new IllegalArgumentException(
                        "a pause must last 0 to %d ms, got %d".formatted(MILLIS_MAX, millis));
            }
        }
    }

    /**
     * Like {@link Pause}, but replaces or ends only the pause of the same owner, so that backups
     * can overlap. Below feature level 10, all requests count as those of one owner.
     *
     * @param owner a random positive number that identifies the run, or {@link #ANONYMOUS}
     */
    record OwnedPause(Pause pause, long owner) implements BackupCommand, Command.OnRecords {
        /** The owner of every plain {@link Pause}. */
        public static final long ANONYMOUS = 0;

        public OwnedPause {
            if (owner < 0) {
                throw new IllegalArgumentException(
                        "the owner of a pause must not be negative, got " + owner);
            }
        }

        @Override
        public String topic() {
            return pause.topic();
        }
    }

    /**
     * Returns stored entries like {@link Command.Raw}, from any node that holds the segment.
     *
     * <p>Read only up to the count that {@code SNAPSHOT} returned. The reply has at least one
     * entry, so it may exceed the frame limit. It is {@code OK <nextSegment> <nextOffset> <count>
     * <entries>} or {@code EMPTY}, and {@code GONE} if the segment was removed or compacted.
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
     * Like {@link Dump}, for one generation of a compacted segment. The reply includes {@linkplain
     * DumpedHoles its holes}, and never ends within one. It is {@code GONE} if the segment no
     * longer has that generation.
     */
    record DumpCompacted(Dump dump, long generation) implements BackupCommand, Command.OnRecords {
        public DumpCompacted {
            checkGeneration(generation);
        }

        @Override
        public String topic() {
            return dump.topic();
        }
    }

    /**
     * Returns the {@link EntriesDigest} of a range as {@link Dump} or {@link DumpCompacted} would
     * return it, so that a backup can check a block without reading it again.
     *
     * <p>Returns {@code sha256}, the digest of the entries and holes, each preceded by its length
     * in 4 little-endian bytes. The range must exist. If it has more than 1,000,000 entries, the
     * digest covers only the first ones.
     *
     * @param generation 0 unless the segment is compacted
     * @param count the number of offsets, including holes
     */
    record Digest(String topic, int segment, long generation, long offset, long count)
            implements BackupCommand, Command.OnRecords {
        public Digest {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
            if (generation != 0) {
                checkGeneration(generation);
            }
            if (count < 1 || count > Long.MAX_VALUE - offset) {
                throw new IllegalArgumentException(
                        "the count must be between 1 and %d, got %d"
                                .formatted(Long.MAX_VALUE - offset, count));
            }
        }
    }

    /**
     * Performs one step of a restore.
     *
     * <p>The payload is a JSON object with the id of the {@code backup} and the {@code step}. The
     * reply is {@code OK}.
     *
     * <p>Both forms of {@code begin} have {@code compacted} set to true if a partition is, and
     * {@code transactions} if the backup may have any. They are then refused below feature level 9.
     * These are the steps:
     *
     * <ul>
     *   <li>{@code begin}: Starts or resumes a restore. Fails if the cluster has topics. Further
     *       keys: {@code cluster}, and the number of {@code partitions}.
     *   <li>{@code check}: Fails if {@code begin} with the same keys would, and changes nothing.
     *   <li>{@code begin-topics}: Starts or resumes a restore into a cluster that is in use. It
     *       reserves the names, and consecutive ids from {@code first_id}, which {@code LOAD} and
     *       {@code stage} must use. Fails if a topic exists. Further keys: the new names of the
     *       {@code topics}, and the number of {@code partitions}, including those of groups.
     *   <li>{@code stage}: Records a partition without making it visible. Earlier segments that
     *       were already staged are kept. Further keys: {@code snapshot}, with {@code holders} and
     *       {@code size} added to each segment that has entries.
     *   <li>{@code reach}: Fails below feature level 11, or if the node cannot read the stores of
     *       some objects. It changes nothing. Further keys: the objects' {@code keys}, each as
     *       {@code LOCATION#KEY}.
     *   <li>{@code attach}: Like {@code stage}, but for a partition whose entries stay in an object
     *       store. Further keys: its reserved {@code id}, and its {@code catalog} in URL-safe
     *       Base64.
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

        /** Returns the oldest kind of request that stores the segment in this form. */
        public BackupCommand inForm(long generation, boolean compresses) {
            if (generation == 0 && !compresses) {
                return this;
            }
            return generation > 0 && compresses
                    ? new LoadCompacted(this, generation)
                    : new LoadPacked(this, generation, compresses);
        }

        @Override
        public String toString() {
            return "LOAD %s %s %s (%s entries)"
                    .formatted(partition, segment, offset, entries.size());
        }
    }

    /**
     * Like {@link Load}, for a compacted segment. The entries are as {@link DumpCompacted} returns
     * them, and the total, the offset and {@code stored} include the holes.
     */
    record LoadCompacted(Load load, long generation) implements BackupCommand {
        public LoadCompacted {
            checkGeneration(generation);
        }

        @Override
        public List<Buffer> entries() {
            return load.entries();
        }
    }

    /**
     * Like {@link Load}, which does not compress the entries as they arrive, or {@link
     * LoadCompacted}, which does, but with a choice.
     *
     * @param generation 0 unless the segment is compacted
     */
    record LoadPacked(Load load, long generation, boolean compresses) implements BackupCommand {
        public LoadPacked {
            if (generation != 0) {
                checkGeneration(generation);
            }
        }

        @Override
        public List<Buffer> entries() {
            return load.entries();
        }
    }

    private static void checkGeneration(long generation) {
        if (generation < 1) {
            throw new IllegalArgumentException(
                    "the generation must be at least 1, got " + generation);
        }
    }
}
