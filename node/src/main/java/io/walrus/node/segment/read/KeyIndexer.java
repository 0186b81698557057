package io.walrus.node.segment.read;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.KeyPage;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.internal.InternalCommands.KeepKeyIndex;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.keys.KeyIndex;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.JobOutcomes;
import io.walrus.node.task.JobRunner;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

/**
 * Keeps the key index up to date on every replica of a partition that is read by key repeatedly, so
 * that each is ready to lead.
 *
 * <p>A replica scans the sealed segments that it holds, and reads the open one at the leader, which
 * knows what is committed. For any other segment, it first tries to copy another node's postings.
 * Only the leader downloads an offloaded segment.
 */
final class KeyIndexer extends JobRunner {
    /**
     * A node asks for an index after this many loads of a partition within {@link #LOADS_MILLIS}.
     */
    private static final int LOADS_MIN = 16;

    private static final long LOADS_MILLIS = 600_000;

    /** A new leader has to scan what was appended within this time. */
    private static final long POLL_MILLIS = 500;

    private static final long RETRY_MILLIS = 2_000;

    private final int nodeId;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final KeyIndex index;
    private final PeerLinks peers;
    private final BiFunction<TopicMetadata, KeyScan.Request, CompletionStage<KeyPage>> scans;

    /** The recent loads of each partition without an index, by its id. */
    private final Map<Long, Integer> loads = new ConcurrentHashMap<>();

    private long loadsSinceMillis;

    /** What this node's copy of each open segment held when a scan last reached the end. */
    private final Map<String, Tail> scannedTails = new HashMap<>();

    private record Tail(TopicMetadata view, long count) {}

    KeyIndexer(
            int nodeId,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            BiFunction<TopicMetadata, KeyScan.Request, CompletionStage<KeyPage>> scans) {
        super(
                new JobOutcomes(
                        store.failingWork(), store.clock(), "indexing the keys of", "a partition"),
                () -> new Backoff(store.clock(), RETRY_MILLIS, RETRY_MILLIS));
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.store = store;
        this.index = store.keys();
        this.peers = peers;
        this.scans = scans;
    }

    /** If the proposal fails, the next loads make another. */
    void countLoad(TopicMetadata topic) {
        if (!topic.keys().isIndexed()
                && metadata.view().featureLevel() >= FeatureLevel.INTEGRITY
                && loads.merge(topic.id(), 1, Integer::sum) >= LOADS_MIN
                && loads.remove(topic.id()) != null) {
            var _ =
                    metadata.propose(
                            new KeepKeyIndex(topic.name(), topic.id(), topic.keys().indexDrops()));
        }
    }

    @Override
    public void monitor() {
        if (nowMillis() - loadsSinceMillis >= LOADS_MILLIS) {
            loadsSinceMillis = nowMillis();
            loads.clear();
        }
    }

    @Override
    protected boolean concerns(String partition) {
        return metadata.view()
                .topic(partition)
                .filter(
                        topic ->
                                topic.keys().isIndexed()
                                        && topic.lastSegment().replicas().contains(nodeId))
                .isPresent();
    }

    @Override
    protected void forget(String partition) {
        scannedTails.remove(partition);
    }

    /**
     * A load reports whatever keeps a segment from being read, so a failure only postpones the
     * work.
     */
    @Override
    protected CompletionStage<Long> takeTurn(String partition) {
        TopicMetadata topic = metadata.view().topic(partition).orElse(null);
        if (topic == null || store.writeFault().isPresent()) {
            return after(RETRY_MILLIS);
        }
        long from = firstUnindexed(topic);
        if (TopicOffsets.placeOf(topic, from).isEmpty()) {
            return after(RETRY_MILLIS);
        }
        return extend(topic, from).exceptionally(failure -> RETRY_MILLIS);
    }

    private long firstUnindexed(TopicMetadata topic) {
        long from = index.indexedEnd(topic, topic.startOffset());
        for (SegmentMetadata at = TopicOffsets.segmentAt(topic, from);
                at.isGivenUp() && at.endOffset().orElse(0) > from;
                at = TopicOffsets.segmentAt(topic, from)) {
            from = index.indexedEnd(topic, at.endOffset().orElseThrow());
        }
        return from;
    }

    private CompletionStage<Long> extend(TopicMetadata topic, long from) {
        SegmentMetadata segment = TopicOffsets.segmentAt(topic, from);
        if (segment.state() != SegmentState.SEALED) {
            var tail =
                    new Tail(
                            topic,
                            store.replicas().count(StoredSegment.of(topic, segment.number())));
            return tail.equals(scannedTails.get(topic.name()))
                    ? after(POLL_MILLIS)
                    : scan(topic, from, () -> scannedTails.put(topic.name(), tail));
        }
        if (segment.holders(metadata.view()).contains(nodeId)) {
            return scan(topic, from, () -> {});
        }
        boolean mayScan = !segment.isOffloaded() || topic.lastSegment().leaderNode() == nodeId;
        return copy(topic, from)
                .thenCompose(
                        isCopied ->
                                isCopied
                                        ? after(0)
                                        : mayScan
                                                ? scan(topic, from, () -> {})
                                                : after(RETRY_MILLIS));
    }

    /** The scan indexes all keys, whichever it looks for. */
    private CompletionStage<Long> scan(TopicMetadata topic, long from, Runnable atEnd) {
        var request = new KeyScan.Request(Buffer.buffer(), from, KeyPage.SCANNED_BYTES_MAX, true);
        return ColdReadException.retrying(
                        () -> outcomes.progress().during(scans.apply(topic, request)))
                .thenApply(
                        page -> {
                            if (page.isAtEnd()) {
                                atEnd.run();
                            }
                            return !page.isAtEnd() && index.indexedEnd(topic, from) > from
                                    ? 0
                                    : POLL_MILLIS;
                        });
    }

    /** Asks the replicas of the open segment first. A former replica may have the postings too. */
    private CompletionStage<Boolean> copy(TopicMetadata topic, long from) {
        List<Integer> replicas = topic.lastSegment().replicas();
        List<NodeMetadata> others =
                metadata.view().nodes().values().stream()
                        .filter(node -> node.id() != nodeId)
                        .sorted(
                                Comparator.comparing(
                                        NodeMetadata::id,
                                        peers.liveFirst()
                                                .thenComparing(id -> !replicas.contains(id))))
                        .toList();
        CompletionStage<Boolean> copied = CompletableFuture.completedStage(false);
        for (NodeMetadata node : others) {
            copied =
                    copied.thenCompose(
                            isDone ->
                                    isDone
                                            ? CompletableFuture.completedStage(true)
                                            : copyFrom(node, topic, from));
        }
        return copied;
    }

    private CompletionStage<Boolean> copyFrom(NodeMetadata node, TopicMetadata topic, long from) {
        KeyIndex.RunSource peer = PeerQuestion.keyRun(peers, node, topic, from);
        KeyIndex.RunSource source =
                (number, firstEntry) -> outcomes.progress().during(peer.read(number, firstEntry));
        return index.copy(topic, from, source).exceptionally(failure -> false);
    }
}
