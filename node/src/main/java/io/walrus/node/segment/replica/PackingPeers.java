package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.replica.PackingStatus.State;
import io.walrus.node.segment.replica.PieceReader.Piece;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.Pace;
import io.walrus.node.task.Stages;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Lets the {@link SegmentPacker} ask the other replicas of a segment whether they compress it, and
 * read their blocks. Any thread; nothing blocks.
 */
public final class PackingPeers {

    /** Compressing a smaller segment costs less than agreeing on who does it. */
    private static final int SHARED_BLOCKS_MIN = 4;

    /** A node that has not answered is left out this long, so that not every segment times out. */
    private static final long SILENCE_MILLIS = 10_000;

    private final Set<Integer> silent = ConcurrentHashMap.newKeySet();
    private final SegmentStore store;
    private final ReplicaLinks links;
    private final PieceReader pieces;
    private final Supplier<Set<Integer>> liveNodes;

    PackingPeers(
            SegmentStore store,
            ReplicaLinks links,
            PieceReader pieces,
            Supplier<Set<Integer>> liveNodes) {
        this.store = store;
        this.links = links;
        this.pieces = pieces;
        this.liveNodes = liveNodes;
    }

    /** Whether the replicas of a segment copy its blocks from each other. */
    boolean isShared(StoredSegment segment) {
        return links.view().featureLevel() >= FeatureLevel.INTEGRITY
                && links.known(segment).filter(known -> known.replicas().size() > 1).isPresent()
                && bytesOf(segment) >= (long) SHARED_BLOCKS_MIN * store.packOptions().blockBytes();
    }

    /**
     * Asks the other replicas, and never fails.
     *
     * @param ignored the nodes whose blocks this node has already tried
     */
    CompletionStage<PackingPlan> plan(
            StoredSegment segment, Set<Integer> ignored, PackingPlan.Waited waited) {
        ClusterMetadata view = links.view();
        Optional<TopicMetadata> topic = segment.topic().knownIn(view);
        Optional<SegmentMetadata> known = segment.knownIn(view);
        if (topic.isEmpty() || known.isEmpty()) {
            return CompletableFuture.completedStage(PackingPlan.Wait.FOR_START);
        }
        Set<Integer> live = liveNodes.get();
        List<Integer> order = PackingPlan.orderOf(view, topic.get(), known.get(), live);
        List<Integer> asked =
                order.stream()
                        .filter(node -> node != links.self() && !ignored.contains(node))
                        .filter(node -> live.contains(node) || view.isDraining(node))
                        .filter(node -> !silent.contains(node))
                        .toList();
        // A node that is short of space takes blocks that are ready, but waits for none.
        Set<Integer> awaited = view.traitsOf(links.self()).isNearlyFull() ? Set.of() : live;
        long packingMillis = slowestMillis(segment);
        return Stages.each(asked, node -> ask(node, segment))
                .thenApply(answers -> byNode(asked, answers, awaited))
                .thenApply(
                        others ->
                                PackingPlan.choose(
                                        links.self(), order, others, waited, packingMillis));
    }

    /** Leaves out the promises of the nodes that are not worth waiting for. */
    private static Map<Integer, PackingStatus> byNode(
            List<Integer> nodes, List<PackingStatus> answers, Set<Integer> awaited) {
        var found = new HashMap<Integer, PackingStatus>();
        for (int i = 0; i < nodes.size(); i++) {
            if (answers.get(i).state() == State.PACKED || awaited.contains(nodes.get(i))) {
                found.put(nodes.get(i), answers.get(i));
            }
        }
        return found;
    }

    /** Passes all of a node's blocks to a sink, which sets the pace. */
    CompletionStage<Void> readBlocks(
            StoredSegment segment,
            long count,
            int source,
            Function<Piece, CompletionStage<Long>> sink) {
        return pieces.readBlocks(segment, count, source, PieceReader.Pace.FULL, sink);
    }

    /** Blocks of another size or codec would take more space, or be slower to read. */
    private CompletionStage<PackingStatus> ask(int node, StoredSegment segment) {
        return links.packing(node, segment)
                .thenApply(
                        status ->
                                status.blockBytes() == store.packed().blockBytesOf(segment)
                                                && status.hasZstd() == store.packed().hasZstd()
                                        ? status
                                        : PackingStatus.NONE)
                .exceptionally(failure -> unanswered(node, failure));
    }

    private PackingStatus unanswered(int node, Throwable failure) {
        if (ReplicaLinks.isUnanswered(failure) && silent.add(node)) {
            links.scheduler().schedule(SILENCE_MILLIS, () -> silent.remove(node));
        }
        return PackingStatus.NONE;
    }

    private long slowestMillis(StoredSegment segment) {
        double rate = Pace.Kind.COMPRESSION.slowest(store.packOptions().bytesPerSecond());
        return (long) (1_000.0 * bytesOf(segment) / rate);
    }

    /** Counts batches as if they were expanded, if the seal has recorded that size. */
    private long bytesOf(StoredSegment segment) {
        return links.known(segment)
                .flatMap(SegmentMetadata::size)
                .map(size -> size.bytes())
                .orElseGet(() -> store.packed().storedBytes(segment));
    }
}
