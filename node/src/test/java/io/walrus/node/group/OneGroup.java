package io.walrus.node.group;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.append.AppendListener;
import io.walrus.node.append.AppendResult;
import io.walrus.node.cursor.SharedCursor.ReadResult;
import io.walrus.node.cursor.TopicEntries;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.AppendRequest;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The real {@link Groups} of node 1, with the group g of topic t, on segments in memory. */
final class OneGroup implements Groups.Node {

    static final int HOLD_MILLIS = 1_000;

    final FakeMetadata metadata = new FakeMetadata();
    final Groups groups;

    /** Appends to {@link #slowTopic} that are stored, and whose answers the test releases. */
    final Deque<Runnable> delayedAnswers = new ArrayDeque<>();

    /** The topic id that each append named. */
    final List<Long> namedIds = new ArrayList<>();

    String slowTopic = "";
    boolean hasLease = true;
    boolean isDiskFull;
    long nowMillis;
    @Nullable RuntimeException readFailure;

    private final Map<StoredSegment, List<Buffer>> segments = new HashMap<>();

    OneGroup() {
        apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        for (int id = 1; id <= 2; id++) {
            var node = new NodeMetadata(id, "h:" + id, "h", id, "store-" + id, 1);
            apply(new MetadataCommand.RegisterNode(node, ""));
        }
        create("t");
        create(ownName());
        groups = new Groups(new LeaseHolder(1, "store-1", 1), metadata, this, () -> nowMillis);
    }

    void apply(MetadataCommand command) {
        var outcome = metadata.apply(command);
        if (!outcome.isApplied()) {
            throw new AssertionError(outcome);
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

    List<Buffer> segment(TopicMetadata topic, int number) {
        return segments.computeIfAbsent(StoredSegment.of(topic, number), key -> new ArrayList<>());
    }

    void put(String... entries) {
        for (String entry : entries) {
            segment(topic("t"), 1).add(Buffer.buffer(entry));
        }
    }

    /** Seals the open segment of the group's topic, so that the state must be read back. */
    void failOver(int nextLeader) {
        var last = own().lastSegment();
        apply(
                new MetadataCommand.RollOver(
                        new SegmentId(ownName(), last.number()),
                        last.epoch(),
                        last.leaderStore(),
                        segment(own(), last.number()).size(),
                        own().cursor(),
                        Placement.single(nextLeader)));
    }

    CompletableFuture<Reply> send(GroupCommand command) {
        return groups.answer(own(), topic("t"), command, () -> true)
                .exceptionally(Refusals::of)
                .toCompletableFuture();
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
        Reply reply = ask(takeCommand(count));
        return reply instanceof Reply.Empty
                ? List.of()
                : ((Reply.Entries) reply).entries().stream().map(Receipt::of).toList();
    }

    Reply acknowledge(List<Receipt> receipts) {
        return ask(new GroupCommand.Acknowledge("t", "g", receipts));
    }

    /** Lets the hold of all taken entries expire. */
    void expire() {
        nowMillis += HOLD_MILLIS;
        groups.tick();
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
            entries.add(Buffer.buffer(bytes));
        }
        if (name.equals(slowTopic)) {
            delayedAnswers.add(() -> listener.settled(request.count(), stored));
        } else {
            listener.settled(request.count(), stored);
        }
    }

    @Override
    public void register(String topic, Consumer<Reply> answer) {
        create(topic);
        answer.accept(Reply.ok());
    }

    @Override
    public CompletionStage<Void> rollOver(SegmentId segment) {
        return new CompletableFuture<>();
    }

    @Override
    public boolean leads(StoredSegment own) {
        return hasLease
                && own.topic().isIn(metadata.view())
                && topic(own.topic().name()).lastSegment().number() == own.number();
    }

    /** Finds the segment by the topic's name, as the node does. */
    @Override
    public EntrySource entries(StoredTopic topic) {
        return (place, entriesMax, bytesMax) -> {
            if (readFailure != null) {
                return CompletableFuture.failedStage(readFailure);
            }
            TopicMetadata known = topic(topic.name());
            CursorPosition from = TopicEntries.skipSealedEnds(known, place);
            List<Buffer> found =
                    segment(known, from.segment()).stream()
                            .skip(from.offset())
                            .limit(entriesMax)
                            .toList();
            return CompletableFuture.completedStage(new ReadResult(from, found));
        };
    }

    @Override
    public CompletionStage<Long> endOf(SegmentId id) {
        return CompletableFuture.completedStage(
                (long) segment(topic(id.topic()), id.number()).size());
    }

    @Override
    public CompletionStage<Long> timeOf(SegmentId segment, long offset) {
        return CompletableFuture.completedStage(0L);
    }
}
