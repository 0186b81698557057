package io.walrus.node.storage;

import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.storage.format.StoredSegment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** Where this node keeps its segments, and how much each partition uses. Any thread may call. */
public final class LogDirectory {

    private final String path;
    private final LeaseHolder self;
    private final SegmentStore store;

    public LogDirectory(String path, LeaseHolder self, SegmentStore store) {
        this.path = path;
        this.self = self;
        this.store = store;
    }

    public String path() {
        return path;
    }

    /**
     * Returns the disk space by stored name, and omits the partitions that have no replica here.
     */
    public CompletionStage<Map<String, Long>> bytesOf(List<TopicMetadata> partitions) {
        return store.onWorker(
                () -> {
                    Map<String, Long> bytes = new HashMap<>();
                    for (TopicMetadata partition : partitions) {
                        for (SegmentMetadata segment : partition.segments()) {
                            if (segment.isAt(self.nodeId(), self.storeId())) {
                                bytes.merge(
                                        partition.name(), bytesOf(partition, segment), Long::sum);
                            }
                        }
                    }
                    return bytes;
                });
    }

    private long bytesOf(TopicMetadata partition, SegmentMetadata segment) {
        return store.packed().storedBytes(StoredSegment.of(partition, segment.number()));
    }
}
