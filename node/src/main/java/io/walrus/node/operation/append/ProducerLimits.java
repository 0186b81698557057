package io.walrus.node.operation.append;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerMemory;
import io.walrus.node.storage.producer.ProducerTable;
import io.walrus.node.storage.write.SegmentWriter;
import io.walrus.node.task.FailureLog;
import io.walrus.protocol.ErrorCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the essential part of {@link ProducerMemory} within its share. It counts the checkpoints of
 * all partitions, since every node holds them. In the partitions that this node leads, it expires
 * idle producers without waiting for a rollover, and as a last resort refuses new ones.
 *
 * <p>It needs no timer, because the node reports each topic as changed from time to time. One
 * thread at a time calls {@link #onChange}, and any thread may call {@link #admit}.
 */
final class ProducerLimits {

    private static final long CHECK_MILLIS = TimeUnit.HOURS.toMillis(1);

    /**
     * While memory is short, partitions are checked this often, and producers are idle this soon.
     */
    private static final long URGENT_MILLIS = TimeUnit.MINUTES.toMillis(5);

    /** Less is not worth the memory that another segment takes. */
    private static final long IDLE_BYTES_MIN = 4 << 10;

    private static final CompletionStage<?> DONE = CompletableFuture.completedStage(null);

    /** A partition that has a checkpoint, or producers in a segment that this node writes. */
    private static final class Partition {
        long checkpointBytes;
        long checkedMillis;
        volatile boolean isQueued;

        Partition(long nowMillis) {
            checkedMillis = nowMillis;
        }
    }

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final Handovers handovers;
    private final ProducerMemory memory;
    private final ProducerMemory.Account checkpoints;
    private final FailureLog failures = new FailureLog(() -> "expiring idle producers");
    private final Map<String, Partition> partitions = new HashMap<>();
    private long checkpointBytes;

    /** The checks run one at a time, since each decodes a checkpoint. */
    private CompletionStage<?> lastCheck = DONE;

    ProducerLimits(
            LeaseHolder self, MetadataService metadata, SegmentStore store, Handovers handovers) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.handovers = handovers;
        this.memory = store.producerMemory();
        this.checkpoints = memory.newAccount();
    }

    /**
     * Refuses a new producer if the memory is full and its partition has more than a fair share.
     */
    Admission admit(StoredSegment segment, AppendRequest request, Admission numbering) {
        if (!memory.isFull() || !(numbering instanceof Admission.Granted granted)) {
            return numbering;
        }
        ClusterMetadata view = metadata.view();
        SegmentWriter writer = store.writers().find(segment);
        if (writer == null
                || !canExpire(view)
                || TopicKind.of(segment.topic().name()) != TopicKind.USER
                || isExempt(request)
                || writer.producers().knows(request.first().producer())
                || granted.earlier().knows(request.first().producer())) {
            return numbering;
        }
        // A leader has a second copy of the checkpoint.
        long bytes =
                writer.producers().essentialBytes()
                        + 2 * checkpointBytesOf(view.topics().get(segment.topic().name()));
        return bytes <= memory.guaranteedBytes(view.topics().size())
                ? numbering
                : Admission.refused(
                        ErrorCode.NO_LEADER,
                        "%s accepts no new producer at the moment, because node %d has reached the limit producer_memory; nothing was stored, try again later or reuse a producer"
                                .formatted(segment.topic().name(), self.nodeId()));
    }

    /**
     * These may come from a running application although their id is new. Each transaction may have
     * its own epoch, and the Java client draws an id for each segment that it names.
     */
    private static boolean isExempt(AppendRequest request) {
        return request.transaction() != null
                || (!request.first().isKafka() && request.segment() > 0);
    }

    void onChange(ViewChange change) {
        ClusterMetadata view = change.view();
        long nowMillis = store.clock().earliestMillis();
        if (change.topics().isEmpty()) {
            List.copyOf(partitions.keySet()).forEach(name -> follow(view, name, nowMillis));
        }
        Map<String, TopicMetadata> all = view.topics();
        change.topics().orElseGet(all::keySet).forEach(name -> follow(view, name, nowMillis));
        checkpoints.resize(checkpointBytes, 0);
    }

    private void follow(ClusterMetadata view, String name, long nowMillis) {
        TopicMetadata topic = view.topics().get(name);
        if (topic == null || (topic.producers().isEmpty() && !hasTable(topic))) {
            Partition removed = partitions.remove(name);
            checkpointBytes -= removed == null ? 0 : removed.checkpointBytes;
            return;
        }
        Partition partition = partitions.computeIfAbsent(name, first -> new Partition(nowMillis));
        checkpointBytes += checkpointBytesOf(topic) - partition.checkpointBytes;
        partition.checkpointBytes = checkpointBytesOf(topic);
        long intervalMillis = memory.isShort() ? URGENT_MILLIS : CHECK_MILLIS;
        if (Math.abs(nowMillis - partition.checkedMillis) >= intervalMillis
                && !partition.isQueued
                && canExpire(view)
                && leads(topic)) {
            partition.checkedMillis = nowMillis;
            queueCheck(name, partition, nowMillis);
        }
    }

    private void queueCheck(String name, Partition partition, long nowMillis) {
        partition.isQueued = true;
        lastCheck =
                lastCheck
                        .thenCompose(previous -> store.onWorker(() -> check(name, nowMillis)))
                        .thenCompose(checked -> checked.thenRun(failures::succeeded))
                        .exceptionally(
                                failure -> {
                                    failures.failed(Refusals.of(failure).message());
                                    return null;
                                })
                        .thenRun(() -> partition.isQueued = false);
    }

    /**
     * A rollover moves idle producers out of the table, and they later expire in the checkpoint.
     */
    private CompletionStage<?> check(String name, long nowMillis) {
        TopicMetadata topic = metadata.view().topics().get(name);
        if (topic == null || !leads(topic)) {
            return DONE;
        }
        StoredSegment open = openOf(topic);
        SegmentWriter writer = store.writers().find(open);
        if (writer != null && isWorthARollover(writer.producers(), nowMillis)) {
            writer.endEarly();
            return DONE;
        }
        boolean isBeingSealed = writer == null && store.writers().wasOpened(open);
        return isBeingSealed || topic.producers().isEmpty()
                ? DONE
                : handovers.shrink(
                        open,
                        topic.producers().get(),
                        writer == null ? new ProducerTable() : writer.producers());
    }

    private boolean isWorthARollover(ProducerTable table, long nowMillis) {
        long shareBytes = memory.guaranteedBytes(metadata.view().topics().size());
        boolean isUrgent = memory.isShort() && table.essentialBytes() > shareBytes;
        return table.idleBytes(nowMillis, isUrgent ? URGENT_MILLIS : ProducerHistory.EXPIRY_MILLIS)
                >= IDLE_BYTES_MIN;
    }

    /** Below this level only a rollover changes a checkpoint, so a refusal might never end. */
    private static boolean canExpire(ClusterMetadata view) {
        return view.featureLevel() >= FeatureLevel.SAFEGUARDS;
    }

    private boolean hasTable(TopicMetadata topic) {
        SegmentWriter writer = leads(topic) ? store.writers().find(openOf(topic)) : null;
        return writer != null && writer.producers().essentialBytes() > 0;
    }

    private boolean leads(TopicMetadata topic) {
        return topic.openSegment().filter(self::opened).isPresent();
    }

    private static StoredSegment openOf(TopicMetadata topic) {
        return StoredSegment.of(topic, topic.lastSegment().number());
    }

    private static long checkpointBytesOf(@Nullable TopicMetadata topic) {
        return topic == null
                ? 0
                : topic.producers().map(known -> known.base64().length()).orElse(0);
    }
}
