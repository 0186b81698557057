package io.walrus.node.operation.group;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.KeyedEntry;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TrimPoint;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.adapter.verb.GroupRequests;
import io.walrus.node.operation.coordinator.CoordinatorRuntime;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.routing.AppendListener;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.segment.read.ReadBatches;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.StateMemory;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.ReadableEntries;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionalProducer;
import io.walrus.report.GroupReport;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** The real {@link Groups} of node 1, with the group g of topic t, on segments in memory. */
final class OneGroup implements Groups.Node, Participants.Coordinators {

    static final int HOLD_MILLIS = 1_000;
    static final int STATE_BYTES_MAX = 16 << 20;

    final FakeMetadata metadata = new FakeMetadata();
    final CoordinatorRuntime runtime;
    final Groups groups;
    final ManualScheduler scheduler = new ManualScheduler();
    final Participants participants = new Participants(metadata, () -> this, this::sync, scheduler);
    final MemoryBudget budget = new MemoryBudget(4 << 20);

    /** Appends to {@link #slowTopic} that are stored, and whose answers the test releases. */
    final Deque<Runnable> delayedAnswers = new ArrayDeque<>();

    /** The topic id that each append named. */
    final List<Long> namedIds = new ArrayList<>();

    /** The size of each append of records. */
    final List<Integer> recordAppendBytes = new ArrayList<>();

    /** The WAIT requests of the coordinator, whose replies the test gives. */
    final Map<Command, CompletableFuture<Reply>> waits = new HashMap<>();

    /** Completes when the coordinator of transactions replies. */
    CompletionStage<Void> enlisted = CompletableFuture.completedStage(null);

    /** The time that a request for a partition's report takes, and that its reply takes. */
    ToIntFunction<String> reportMillis = partition -> 0;

    List<Long> orphans = List.of();
    String slowTopic = "";
    boolean hasLease = true;
    boolean isDiskFull;

    /** How far the wall clock is ahead of the monotonic one. */
    long wallOffsetMillis;

    /** The time that {@link #timeOf} reports for every entry. */
    long appendedMillis;

    /** The offset of the entry that {@link #timeOf} was last asked about. */
    long timedOffset = -1;

    /** The payload bytes that reads have returned, and the number of those reads. */
    long bytesRead;

    int readCount;
    int stateReads;
    int rollOvers;

    /** A place that cannot be read. */
    @Nullable CursorPosition damaged;

    @Nullable RuntimeException readFailure;

    private final Map<StoredSegment, List<Buffer>> segments = new HashMap<>();

    /** The records among the entries of {@link #segments}, by the buffer that has their payload. */
    private final IdentityHashMap<Buffer, TopicRecord> records = new IdentityHashMap<>();

    OneGroup() {
        apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        for (int id = 1; id <= 2; id++) {
            var node = new NodeMetadata(id, "h:" + id, "h", id, "store-" + id, 1);
            apply(new MetadataCommand.RegisterNode(node, ""));
        }
        create("t");
        create(ownName());
        runtime =
                new CoordinatorRuntime(new LeaseHolder(1, "store-1", 1), metadata, this, scheduler);
        groups =
                new Groups(
                        runtime,
                        participants,
                        metadata,
                        this,
                        budget,
                        new StateMemory(STATE_BYTES_MAX),
                        scheduler,
                        () -> scheduler.currentTimeMillis() + wallOffsetMillis);
    }

    void apply(MetadataCommand command) {
        ClusterMetadata before = metadata.view();
        var outcome = metadata.apply(command);
        if (!outcome.isApplied()) {
            throw new AssertionError(outcome);
        }
        if (groups != null) {
            ViewChange change = ViewChange.of(before, command, metadata.view());
            groups.onChange(change);
            runtime.onChange(change);
        }
    }

    void create(String topic) {
        apply(new MetadataCommand.CreateTopic(topic, Placement.single(1)));
    }

    TopicMetadata topic(String name) {
        return metadata.view().topic(name).orElseThrow();
    }

    String ownName() {
        return new GroupTopic(topic("t").id(), "g").name();
    }

    TopicMetadata own() {
        return topic(ownName());
    }

    TopicMetadata ownOf(String partition) {
        return topic(new GroupTopic(topic(partition).id(), "g").name());
    }

    /** Gives the topic this many partitions, which inherit the group, and returns their names. */
    List<String> growTo(int count) {
        if (count > 1) {
            List<Placement> added = Collections.nCopies(count - 1, Placement.single(1));
            apply(new PartitionCommand.AddPartitions("t", topic("t").id(), 1, added));
        }
        List<TopicMetadata> partitions = metadata.view().partitionsOf("t");
        partitions.stream().skip(1).forEach(one -> create(new GroupTopic(one.id(), "g").name()));
        return partitions.stream().map(TopicMetadata::name).toList();
    }

    List<Buffer> segment(TopicMetadata topic, int number) {
        return segments.computeIfAbsent(StoredSegment.of(topic, number), key -> new ArrayList<>());
    }

    void put(int count, String entry) {
        segment(topic("t"), topic("t").lastSegment().number())
                .addAll(Collections.nCopies(count, Buffer.buffer(entry)));
    }

    static String keyed(String key) {
        return new KeyedEntry(key, Buffer.buffer("x")).write().toString();
    }

    void put(String... entries) {
        for (String entry : entries) {
            segment(topic("t"), topic("t").lastSegment().number()).add(Buffer.buffer(entry));
        }
    }

    void put(TopicRecord... added) {
        for (TopicRecord record : added) {
            segment(topic("t"), topic("t").lastSegment().number()).add(payloadOf(record));
        }
    }

    void put(int count, TopicRecord record) {
        segment(topic("t"), topic("t").lastSegment().number())
                .addAll(Collections.nCopies(count, payloadOf(record)));
    }

    private Buffer payloadOf(TopicRecord record) {
        Buffer payload = record.payload().copy();
        records.put(payload, record);
        return payload;
    }

    /** Seals the open segment of the group's topic, so that the state must be read back. */
    void failOver(int nextLeader) {
        roll(own(), nextLeader);
    }

    void roll(TopicMetadata topic, int nextLeader) {
        var last = topic.lastSegment();
        apply(
                new MetadataCommand.RollOver(
                        new SegmentId(topic.name(), last.number()),
                        last.epoch(),
                        last.leaderStore(),
                        segment(topic, last.number()).size(),
                        topic.cursor(),
                        Placement.single(nextLeader)));
    }

    /** Removes all entries that the topic has now, as retention does. */
    void removeEntries(String name) {
        roll(topic(name), 1);
        apply(
                new MetadataCommand.RemoveSegments(
                        name,
                        topic(name).id(),
                        topic(name).lastSegment().number(),
                        RetentionRule.EVERYTHING));
    }

    /** Makes the topic start at that offset of its first segment. */
    void trim(long offset) {
        apply(
                new PartitionCommand.Trim(
                        "t",
                        topic("t").id(),
                        new TrimPoint(offset, new CursorPosition(1, offset))));
    }

    CompletableFuture<Reply> send(GroupCommand command) {
        return answer(command).exceptionally(Refusals::of).toCompletableFuture();
    }

    Reply ask(GroupCommand command) {
        return Objects.requireNonNull(send(command).getNow(null), "no reply yet");
    }

    Reply set(int deliveriesMax) {
        return ask(settings(deliveriesMax));
    }

    static GroupCommand.Set settings(int deliveriesMax) {
        return new GroupCommand.Set("t", "g", 1, 0, deliveriesMax, "dead");
    }

    static GroupCommand.Take takeCommand(int count) {
        return new GroupCommand.Take("t", "g", count, 1 << 20, HOLD_MILLIS, 0);
    }

    List<Receipt> take(int count) {
        return take(count, 1 << 20, HOLD_MILLIS);
    }

    List<Receipt> take(int count, int bytesMax, int holdMillis) {
        Reply reply = ask(new GroupCommand.Take("t", "g", count, bytesMax, holdMillis, 0));
        return reply instanceof Reply.Empty
                ? List.of()
                : ((Reply.Entries) reply).entries().stream().map(Receipt::of).toList();
    }

    /** Sends TAKER, and returns each record with its receipt. */
    Map<Receipt, StoredRecord> takeRecords(int count) {
        var taken = new LinkedHashMap<Receipt, StoredRecord>();
        if (ask(new GroupCommand.TakeRecords(takeCommand(count))) instanceof Reply.Entries reply) {
            reply.entries()
                    .forEach(
                            entry ->
                                    taken.put(
                                            Receipt.of(entry),
                                            StoredRecord.decode(Receipt.payloadOf(entry))));
        }
        return taken;
    }

    Reply acknowledge(List<Receipt> receipts) {
        return ask(new GroupCommand.Acknowledge("t", "g", receipts));
    }

    void giveBack(List<Receipt> receipts, int delayMillis) {
        ask(new GroupCommand.GiveBack("t", "g", delayMillis, receipts));
    }

    /** Lets time pass, and runs the timers that become due. */
    void pass(long millis) {
        scheduler.advance(millis);
    }

    /** Lets the hold of all taken entries expire. */
    void expire() {
        scheduler.advance(HOLD_MILLIS);
    }

    long redrive() {
        return number(new GroupCommand.Redrive("t", "g"), "returned");
    }

    long report(String key) {
        return number(new GroupCommand.State("t", "g"), key);
    }

    private long number(GroupCommand command, String key) {
        return new JsonObject(((Reply.Json) ask(command)).text()).getLong(key);
    }

    @Override
    public void append(String name, AppendRequest request, AppendListener listener) {
        namedIds.add(request.topicId());
        if (request.isRecords()) {
            recordAppendBytes.add(
                    request.payloads().stream().mapToInt(ByteBuffer::remaining).sum());
        }
        TopicMetadata topic = topic(name);
        int open = topic.lastSegment().number();
        if (isDiskFull || !hasLease || (request.segment() != 0 && request.segment() != open)) {
            ErrorCode code = isDiskFull ? ErrorCode.STORAGE_FULL : ErrorCode.NO_LEADER;
            listener.settled(request.count(), new AppendResult.Failed(code, "refused"));
            return;
        }
        List<Buffer> entries = segment(topic, open);
        var stored = new AppendResult.Stored(new SegmentId(name, open), entries.size());
        for (ByteBuffer payload : request.payloads()) {
            var bytes = new byte[payload.remaining()];
            payload.duplicate().get(bytes);
            Buffer entry = Buffer.buffer(bytes);
            entries.add(request.isRecords() ? payloadOf(RecordFormat.decode(entry)) : entry);
        }
        if (name.equals(slowTopic)) {
            delayedAnswers.add(() -> listener.settled(request.count(), stored));
        } else {
            listener.settled(request.count(), stored);
        }
    }

    private CompletionStage<Reply> answer(GroupCommand command) {
        String name = command.topic();
        if (command instanceof GroupCommand.State) {
            return groups.status(ownOf(name), topic(name)).thenApply(ReplyCodecs.GROUP::encode);
        }
        if (command instanceof GroupCommand.Redrive) {
            return groups.redrive(ownOf(name), topic(name))
                    .thenApply(count -> ReplyCodecs.REDRIVEN.encode((long) count));
        }
        return GroupRequests.answer(groups, ownOf(name), topic(name), command, () -> true);
    }

    /** A transaction's number is its producer's epoch. */
    @Override
    public CompletionStage<Long> enlist(
            TransactionalProducer producer, StoredTopic topic, boolean joins) {
        return enlisted.thenApply(done -> (long) producer.epoch());
    }

    @Override
    public CompletionStage<List<Long>> unknownAmong(List<Long> transactions) {
        return CompletableFuture.completedStage(orphans);
    }

    @Override
    public CompletionStage<Void> register(String topic, String user) {
        create(topic);
        return CompletableFuture.completedStage(null);
    }

    @Override
    public CompletionStage<GroupReport> report(StoredTopic partition, String group) {
        String name = partition.name();
        return scheduler
                .delay(reportMillis.applyAsInt(name))
                .thenCompose(arrived -> groups.status(ownOf(name), topic(name)))
                .thenCompose(
                        report ->
                                scheduler
                                        .delay(reportMillis.applyAsInt(name))
                                        .thenApply(arrived -> report));
    }

    @Override
    public CompletionStage<Boolean> awaitEntry(
            StoredTopic partition, CursorPosition place, int millisMax) {
        var reply = new CompletableFuture<Reply>();
        waits.put(
                new PinnedCommand(
                        partition.id(),
                        0,
                        new Command.Wait(
                                partition.name(), place.segment(), place.offset(), millisMax)),
                reply);
        return reply.thenApply(done -> true);
    }

    @Override
    public CompletionStage<Void> sync() {
        return CompletableFuture.completedStage(null);
    }

    @Override
    public CompletionStage<Void> awaitClockCheck() {
        return CompletableFuture.completedStage(null);
    }

    @Override
    public CompletionStage<Void> rollOver(SegmentId segment) {
        rollOvers++;
        return new CompletableFuture<>();
    }

    @Override
    public boolean leads(StoredSegment own) {
        return hasLease
                && own.topic().isIn(metadata.view())
                && topic(own.topic().name()).lastSegment().number() == own.number();
    }

    @Override
    public CompletionStage<ReadBatch> payloads(
            StoredSegment own, long offset, int entriesMax, int bytesMax) {
        stateReads++;
        if (readFailure != null) {
            return CompletableFuture.failedStage(readFailure);
        }
        return CompletableFuture.completedStage(
                ReadBatches.consecutive(
                        new CursorPosition(own.number(), offset),
                        segments.getOrDefault(own, List.of()).stream()
                                .skip(offset)
                                .limit(entriesMax)
                                .toList()));
    }

    @Override
    public EntrySource records(StoredTopic topic) {
        return source(topic, true);
    }

    /** Finds the segment by the topic's name, as the node does. */
    private EntrySource source(StoredTopic topic, boolean asRecords) {
        return (place, entriesMax, bytesMax, whole) -> {
            if (readFailure != null) {
                return CompletableFuture.failedStage(readFailure);
            }
            TopicMetadata known = topic(topic.name());
            CursorPosition from = TopicReads.skipSealedEnds(known, place);
            if (known.segment(from.segment()).orElseThrow().isGivenUp()) {
                return CompletableFuture.completedStage(ReadBatches.lost(from));
            }
            List<Buffer> all = segment(known, from.segment());
            var found = new ArrayList<Buffer>();
            long bytes = 0;
            for (int at = (int) from.offset(); at < all.size() && found.size() < entriesMax; at++) {
                if (topic.name().equals("t")
                        && new CursorPosition(from.segment(), at).equals(damaged)) {
                    return CompletableFuture.failedStage(
                            new RefusedException(ErrorCode.DAMAGED, "damaged"));
                }
                if (!found.isEmpty() && bytes + all.get(at).length() > bytesMax) {
                    break;
                }
                bytes += all.get(at).length();
                TopicRecord record = records.getOrDefault(all.get(at), TopicRecord.of(all.get(at)));
                long offset = TopicOffsets.baseOf(known, from.segment()).orElseThrow() + at;
                found.add(
                        asRecords
                                ? new StoredRecord(appendedMillis, offset, record).encode()
                                : all.get(at));
            }
            bytesRead += bytes;
            readCount++;
            return CompletableFuture.completedStage(ReadBatches.consecutive(from, found));
        };
    }

    @Override
    public CompletionStage<Long> lag(
            TopicMetadata topic, ReadableEntries entries, long topicOffset) {
        return CompletableFuture.completedStage(entries.lagAt(topicOffset));
    }

    @Override
    public CompletionStage<Long> endOf(SegmentId id) {
        return CompletableFuture.completedStage(
                (long) segment(topic(id.topic()), id.number()).size());
    }

    @Override
    public CompletionStage<Long> timeOf(SegmentId segment, long offset) {
        timedOffset = offset;
        return CompletableFuture.completedStage(appendedMillis);
    }
}
