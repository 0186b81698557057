package io.walrus.node.routing;

import io.walrus.client.OffsetRange;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.append.AppendListener;
import io.walrus.node.operation.group.GroupStatus;
import io.walrus.node.operation.kafkagroup.KafkaGroupSettings;
import io.walrus.node.operation.kafkagroup.StateRecord;
import io.walrus.node.operation.read.EntryCounter;
import io.walrus.node.operation.topic.NewTopic;
import io.walrus.node.operation.topic.TopicAdmin;
import io.walrus.node.plane.DataPlane;
import io.walrus.node.plane.IndexedTimestamp;
import io.walrus.node.plane.KafkaGroupCodecs;
import io.walrus.node.plane.KafkaGroupList;
import io.walrus.node.plane.KafkaGroupStatus;
import io.walrus.node.plane.RecordPage;
import io.walrus.node.plane.ReplyCodecs;
import io.walrus.node.storage.Usage;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.KafkaCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.ReadableEntries;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TimestampCommand;
import io.walrus.protocol.UsageCommand;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Implements {@link DataPlane} with the {@link Router}. Each call names the command that is sent if
 * another node has to answer, and the codec of that node's reply.
 */
public final class RoutedDataPlane implements DataPlane {

    private final Router router;
    private final MetadataService metadata;
    private final TopicAdmin topics;
    private final EntryCounter counter;
    private final PartitionTurns appendTurns = new PartitionTurns();

    public RoutedDataPlane(
            Router router, MetadataService metadata, TopicAdmin topics, EntryCounter counter) {
        this.router = router;
        this.metadata = metadata;
        this.topics = topics;
        this.counter = counter;
    }

    @Override
    public void append(String partition, AppendRequest request, AppendListener listener) {
        router.append(partition, request, listener);
    }

    /** A topic that was just deleted counts as one partition, whose requests the router refuses. */
    @Override
    public CompletionStage<Integer> partitionCount(String topic) {
        var count = new CompletableFuture<Integer>();
        router.whenKnown(
                topic,
                count::completeExceptionally,
                () -> {
                    TopicMetadata known = metadata.view().topics().get(topic);
                    count.complete(known == null ? 1 : known.partitions());
                });
        return count;
    }

    @Override
    public int nextPartition(String topic, int partitions) {
        return appendTurns.next(topic, partitions);
    }

    @Override
    public CompletionStage<RecordPage> read(
            StoredTopic partition, CursorPosition from, int bytesMax, BooleanSupplier isWanted) {
        var read = new PlacedRead(partition.name(), from.segment(), from.offset(), bytesMax);
        return router.call(
                        new PinnedCommand(partition.id(), 0, read), ReplyCodecs.VERBATIM, isWanted)
                .thenApply(
                        reply ->
                                reply instanceof Reply.Batch batch
                                        ? RecordPage.in(batch)
                                        : new RecordPage(List.of(), from, 0));
    }

    @Override
    public CompletionStage<Boolean> awaitEntry(
            StoredTopic partition, CursorPosition place, int millisMax) {
        var wait = new Command.Wait(partition.name(), place.segment(), place.offset(), millisMax);
        return router.call(partition, wait, ReplyCodecs.VERBATIM)
                .thenApply(Reply.Ok.class::isInstance);
    }

    @Override
    public CompletionStage<OffsetRange> offsets(StoredTopic partition) {
        return router.call(
                partition, new RecordCommand.Offsets(partition.name()), ReplyCodecs.OFFSETS);
    }

    @Override
    public CompletionStage<Long> lag(
            TopicMetadata partition, ReadableEntries entries, long topicOffset) {
        TopicMetadata latest = StoredTopic.of(partition).knownIn(metadata.view()).orElse(partition);
        return counter.count(latest, entries, topicOffset).thenApply(EntryCounter.Count::entries);
    }

    @Override
    public CompletionStage<Long> offsetOf(StoredTopic partition, CursorPosition place) {
        var offsetOf =
                new RecordCommand.OffsetOf(partition.name(), place.segment(), place.offset());
        return router.call(partition, offsetOf, ReplyCodecs.OFFSET);
    }

    @Override
    public CompletionStage<CursorPosition> locate(StoredTopic partition, long topicOffset) {
        var locate = new RecordCommand.Locate(partition.name(), topicOffset);
        return router.call(partition, locate, ReplyCodecs.PLACE);
    }

    @Override
    public CompletionStage<CursorPosition> placeAt(StoredTopic partition, long epochMillis) {
        var placeAt = new Command.PlaceAt(partition.name(), epochMillis);
        return router.call(partition, placeAt, ReplyCodecs.PLACE);
    }

    @Override
    public CompletionStage<Optional<IndexedTimestamp>> timestampIn(
            StoredSegment segment, long offset, long epochMillis) {
        if (metadata.view().featureLevel() < FeatureLevel.RECOVERY) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        var lookUp =
                new TimestampCommand(
                        segment.topic().name(),
                        segment.number(),
                        segment.generation(),
                        offset,
                        epochMillis);
        return router.call(segment.topic(), lookUp, ReplyCodecs.TIMESTAMP);
    }

    @Override
    public CompletionStage<CursorPosition> sharedCursor(StoredTopic partition) {
        return router.call(
                partition, new RecordCommand.SharedCursor(partition.name()), ReplyCodecs.PLACE);
    }

    @Override
    public CompletionStage<CursorPosition> namedCursor(StoredTopic partition, String name) {
        return router.call(
                partition, new Command.Cursor(partition.name(), name), ReplyCodecs.PLACE);
    }

    @Override
    public CompletionStage<Usage> usage(StoredTopic partition) {
        return router.call(partition, new UsageCommand(partition.name()), ReplyCodecs.USAGE);
    }

    @Override
    public CompletionStage<Void> trim(StoredTopic partition, long topicOffset) {
        var trim = new RecordCommand.Trim(partition.name(), topicOffset);
        return router.call(partition, trim, ReplyCodecs.DONE);
    }

    @Override
    public CompletionStage<Void> register(String topic) {
        return router.call(new Command.Register(topic), ReplyCodecs.DONE);
    }

    @Override
    public CompletionStage<Boolean> create(NewTopic topic) {
        return topics.create(topic);
    }

    @Override
    public CompletionStage<Void> grow(String topic, int count, List<Placement> assigned) {
        return topics.grow(topic, count, assigned);
    }

    @Override
    public CompletionStage<Void> delete(StoredTopic topic) {
        return router.call(topic, new Command.Delete(topic.name()), ReplyCodecs.DONE);
    }

    @Override
    public CompletionStage<List<String>> groups(StoredTopic partition) {
        return router.call(partition, new GroupCommand.Names(partition.name()), ReplyCodecs.NAMES);
    }

    @Override
    public CompletionStage<GroupStatus> group(StoredTopic partition, String group) {
        return router.call(
                partition, new GroupCommand.State(partition.name(), group), ReplyCodecs.GROUP);
    }

    @Override
    public CompletionStage<Map<String, Long>> commits(StoredTopic partition) {
        return router.call(
                partition, new RecordCommand.Commits(partition.name()), KafkaGroupCodecs.COMMITS);
    }

    /** The group id of the prefix selects the coordinator. */
    @Override
    public CompletionStage<Map<String, Long>> commits(StoredTopic partition, int offsetsPartition) {
        var commits = new RecordCommand.Commits(partition.name());
        return router.call(
                new PinnedCommand(partition.id(), offsetsPartition + 1L, commits),
                KafkaGroupCodecs.COMMITS);
    }

    @Override
    public CompletionStage<KafkaGroupList> kafkaGroups(StoredTopic offsetsPartition) {
        var list = new RecordCommand.KafkaGroups(offsetsPartition.name());
        return router.call(offsetsPartition, list, KafkaGroupCodecs.LIST);
    }

    @Override
    public CompletionStage<Optional<KafkaGroupStatus>> kafkaGroup(
            StoredTopic offsetsPartition, String group) {
        var describe = new KafkaCommand.KafkaGroup(offsetsPartition.name(), group);
        return router.call(offsetsPartition, describe, KafkaGroupCodecs.MEMBERS);
    }

    @Override
    public CompletionStage<KafkaGroupSettings> kafkaGroupConfigs(
            StoredTopic offsetsPartition, String group, List<StateRecord.Config> changes) {
        var configs = KafkaGroupSettings.request(offsetsPartition.name(), group, changes);
        return router.call(offsetsPartition, configs, KafkaGroupCodecs.CONFIGS);
    }

    @Override
    public CompletionStage<List<String>> configuredKafkaGroups(StoredTopic offsetsPartition) {
        var list = KafkaGroupSettings.listRequest(offsetsPartition.name());
        return router.call(offsetsPartition, list, KafkaGroupCodecs.CONFIGURED);
    }

    @Override
    public CompletionStage<Void> commitCursor(
            StoredTopic partition, String name, CursorPosition to) {
        return router.call(
                partition,
                new Command.Commit(partition.name(), name, to.segment(), to.offset()),
                ReplyCodecs.DONE);
    }
}
