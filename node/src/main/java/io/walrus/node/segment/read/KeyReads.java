package io.walrus.node.segment.read;

import io.walrus.internal.KeyPage;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.keys.KeyIndex;
import io.walrus.node.task.MaintainedPart;
import io.walrus.protocol.internal.PartitionFence;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Answers the reads by key, and has the partitions indexed that get many. Any thread may call;
 * nothing blocks.
 */
public final class KeyReads {
    private final MetadataService metadata;
    private final SegmentReader segments;
    private final KeyIndex index;
    private final MisplacedKeys misplaced;
    private final KeyIndexer indexer;

    public KeyReads(
            int nodeId,
            MetadataService metadata,
            SegmentStore store,
            SegmentReader segments,
            PeerLinks peers) {
        this.metadata = metadata;
        this.segments = segments;
        this.index = store.keys();
        this.misplaced = new MisplacedKeys(metadata);
        this.indexer =
                new KeyIndexer(
                        nodeId,
                        metadata,
                        store,
                        peers,
                        (topic, request) -> scanOf(topic, request).runHere());
    }

    public KeyIndex index() {
        return index;
    }

    public MaintainedPart indexer() {
        return indexer;
    }

    /**
     * Finds a page of a key's records.
     *
     * @param routedBy the number of partitions by which a client has chosen this one, or 0
     */
    public CompletionStage<KeyPage> read(
            TopicMetadata topic, KeyScan.Request request, int routedBy, boolean isForwarded) {
        return requireCount(topic, routedBy)
                .thenCompose(current -> scanOf(topic, request).run(metadata.view(), isForwarded))
                .thenApply(
                        page -> {
                            if (page.isAtEnd()) {
                                indexer.countLoad(topic);
                            }
                            return page;
                        });
    }

    private KeyScan scanOf(TopicMetadata topic, KeyScan.Request request) {
        return new KeyScan(segments, index, misplaced, topic, request);
    }

    /**
     * A grown topic takes no records until each lease holder knows of the growth. Any other node
     * must catch up before it can tell that the key has none in a new partition.
     */
    private CompletionStage<Void> requireCount(TopicMetadata topic, int routedBy) {
        if (routedBy == 0) {
            return CompletableFuture.completedStage(null);
        }
        if (segments.leads(topic) && countOf(topic) == routedBy) {
            return CompletableFuture.completedStage(null);
        }
        return Refusals.caughtUp(metadata)
                .thenCompose(
                        current -> {
                            int count = countOf(topic);
                            return count == routedBy
                                    ? CompletableFuture.completedStage(null)
                                    : Refusals.failed(
                                            PartitionFence.refusal(topic.name(), routedBy, count));
                        });
    }

    private int countOf(TopicMetadata topic) {
        return metadata.view().topic(topic.name()).orElse(topic).partitions();
    }
}
