package io.walrus.node.segment.compaction;

import io.walrus.metadata.CompactionCommand.InUse;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.read.SegmentDumps;
import io.walrus.node.segment.read.SegmentReader;
import io.walrus.node.segment.replica.Replication;
import io.walrus.node.segment.retention.NodeSurvey;
import io.walrus.node.segment.retention.Readers;
import io.walrus.node.segment.retention.TopicSizes;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.task.AppendLoad;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Scheduler;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The parts of a node that its {@link Cleaner} uses.
 *
 * @param readers must work whichever node leads the partition
 * @param placesInUse asks the shared cursor and the groups for the places that must not change
 * @param checkpoint tries to bring the producer checkpoint up to the open segment
 * @param memory a pass takes up to three quarters of it
 */
public record CleanerNode(
        LeaseHolder self,
        MetadataService metadata,
        SegmentStore store,
        SegmentReader reader,
        SegmentDumps dumps,
        Replication replication,
        NodeSurvey survey,
        Supplier<Set<Integer>> liveNodes,
        TopicSizes sizes,
        Readers readers,
        Function<TopicMetadata, CompletionStage<List<InUse>>> placesInUse,
        Function<TopicMetadata, CompletionStage<Boolean>> checkpoint,
        UploadedSegments uploaded,
        AppendLoad load,
        MemoryBudget memory,
        Scheduler scheduler) {}
