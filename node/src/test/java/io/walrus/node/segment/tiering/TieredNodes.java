package io.walrus.node.segment.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.RangeReader;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.storage.write.StorageOptions;
import io.walrus.node.task.AppendLoad;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Nodes with real logs, metadata rules and a directory for objects, all on the test's thread and
 * clock.
 */
final class TieredNodes implements AutoCloseable {

    static final String TOPIC = "orders";
    static final long START_MILLIS = 1_700_000_000_000L;
    private static final long REQUEST_MILLIS = 10;

    /** Runs before each request of a node: a read, a commit or a deletion. */
    interface Fault {
        void before(int node, String request) throws IOException;
    }

    final FakeMetadata metadata = new FakeMetadata();
    final Set<Integer> live = new TreeSet<>();

    /** The nodes whose requests to the store do not begin. */
    final Set<Integer> stalled = new TreeSet<>();

    /** The budget of node 1. */
    final MemoryBudget memory = new MemoryBudget(128 << 20);

    final List<String> requests = new ArrayList<>();
    final ObjectStore objects;
    Fault fault = (node, request) -> {};
    boolean savesProducers = true;
    long appendedBytesPerStep;
    long pausedMillis;

    private final ManualScheduler timers = new ManualScheduler();
    private final List<SegmentStore> stores = new ArrayList<>();
    private final List<TieringNode> parts = new ArrayList<>();
    private final List<TieringWork> work = new ArrayList<>();
    private final List<WitnessLinks> witnesses = new ArrayList<>();
    private ClusterMetadata reported = ClusterMetadata.EMPTY;
    private long appendedBytes;

    TieredNodes(Path dir, int count) throws IOException {
        this(dir, count, OldSegments.DEFAULTS);
    }

    TieredNodes(Path dir, int count, OldSegments old) throws IOException {
        timers.advance(START_MILLIS - REQUEST_MILLIS);
        objects = new DirectoryStore(dir.resolve("objects"));
        objects.create(RemoteStore.markerOf("own"), new byte[1]);
        apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        for (int id = 1; id <= count; id++) {
            register(id, 1);
            live.add(id);
            start(dir.resolve("node-" + id), id, old);
        }
        apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.SAFEGUARDS));
        apply(new TieringCommand.UseObjectStore("objects", "own"));
        create(TOPIC);
        probe();
    }

    /** Has all nodes look for the marker, as {@link StoreRegistration} does. */
    void probe() {
        stores.forEach(store -> store.remote().probe());
        timers.advance(REQUEST_MILLIS);
    }

    void register(int id, long boot) {
        apply(
                new MetadataCommand.RegisterNode(
                        new NodeMetadata(id, "h:" + id, "h", id, "store-" + id, boot),
                        boot == 1 ? "" : "store-" + id));
    }

    private void start(Path dir, int id, OldSegments old) {
        var options =
                new StorageOptions(
                        dir,
                        // With none(), the inline worker would sync within an append.
                        FsyncPolicy.every(Duration.ofHours(1)),
                        1_000,
                        1 << 20,
                        1,
                        Backend.AUTO,
                        new PackOptions(0, 64 << 10, 0, 100, true));
        var store =
                new SegmentStore(
                        options,
                        (segment, epoch) -> true,
                        full -> {},
                        StorageObserver.NONE,
                        timers);
        store.open(Runnable::run, Wal::open);
        store.remote()
                .connect(
                        new RemoteStore.Setup(
                                "",
                                location -> new Faulty(id),
                                lane -> task -> send(id, task),
                                metadata::view,
                                new Random(id)));
        var node =
                new TieringNode(
                        new LeaseHolder(id, "store-" + id, 1),
                        metadata,
                        store,
                        () -> live,
                        this::checkpoint,
                        new AppendLoad(timers, () -> appendedBytes, () -> false),
                        id == 1 ? memory : new MemoryBudget(memory.limitBytes()),
                        timers);
        parts.add(node);
        witnesses.add(new WitnessLinks(id, metadata, store.remote(), this::ask, timers));
        var started = new TieringWork(node, witnesses.get(id - 1), old, partition -> pausedMillis);
        started.addTickers((period, ticker) -> ticker.start(timers, 500));
        stores.add(store);
        work.add(started);
    }

    private CompletionStage<Reply> ask(NodeMetadata node, Command question) {
        return node.id() <= witnesses.size()
                ? witnesses.get(node.id() - 1).answer((Command.HasObject) question)
                : CompletableFuture.completedStage(new Reply.Err(ErrorCode.NO_LEADER, "down"));
    }

    private void send(int id, Runnable task) {
        timers.schedule(
                REQUEST_MILLIS,
                () -> {
                    if (stalled.contains(id)) {
                        send(id, task);
                    } else {
                        task.run();
                    }
                });
    }

    private CompletionStage<Boolean> checkpoint(TopicMetadata topic) {
        if (savesProducers) {
            apply(
                    new PartitionCommand.CheckpointProducers(
                            topic.name(),
                            topic.id(),
                            ProducerCheckpoint.of(
                                    topic.lastSegment().number() - 1,
                                    ProducerHistoryFormat.encode(ProducerHistory.NONE))));
        }
        return CompletableFuture.completedStage(savesProducers);
    }

    void create(String name) {
        apply(new MetadataCommand.CreateTopic(name, MetadataCommand.Placement.single(1)));
        set(name, TopicSettings.REMOTE_STORAGE, "true");
    }

    void set(String name, String setting, String value) {
        apply(
                new PartitionCommand.ChangeSettings(
                        name,
                        topic(name).id(),
                        new TreeMap<>(Map.of(setting, value)),
                        new TreeSet<>()));
    }

    StoredSegment seal(String name) {
        return seal(name, List.of(ByteBuffer.allocate(1_000)), 1);
    }

    /** Stores entries on all nodes, and seals the open segment with the given count. */
    StoredSegment seal(String name, List<ByteBuffer> entries, long count) {
        TopicMetadata topic = topic(name);
        StoredSegment segment = StoredSegment.of(topic, topic.lastSegment().number());
        for (SegmentStore store : stores) {
            get(
                    store.replicas()
                            .copy(
                                    segment,
                                    0,
                                    entries.stream().map(ByteBuffer::duplicate).toList(),
                                    Instant.ofEpochMilli(timers.currentTimeMillis())));
            get(store.replicas().seal(segment, count));
        }
        apply(
                new MetadataCommand.SealReplicated(
                        segment.id(),
                        topic.epoch(),
                        "store-1",
                        count,
                        CursorPosition.START,
                        Optional.of(MetadataCommand.Placement.single(1)),
                        topic.lastSegment().copies()));
        for (int id = 2; id <= stores.size(); id++) {
            apply(
                    new MetadataCommand.ChangeReplica(
                            segment.id(), topic.id(), new Replica(id, "store-" + id), true));
        }
        return segment;
    }

    void runFor(long millis) {
        for (long passed = 0; passed < millis; passed += 10) {
            if (metadata.view().version() != reported.version()) {
                sweep();
            }
            appendedBytes += appendedBytesPerStep;
            timers.advance(10);
        }
    }

    void sweep() {
        reported = metadata.view();
        work.forEach(one -> one.onChange(ViewChange.whole(reported)));
    }

    void apply(MetadataCommand command) {
        assertThat(metadata.apply(command)).isInstanceOf(Outcome.Applied.class);
    }

    boolean hasTimers() {
        return !timers.isIdle();
    }

    SegmentStore store(int id) {
        return stores.get(id - 1);
    }

    ObjectScrub newScrub(long bytesPerSecond) {
        return new ObjectScrub(parts.get(0), bytesPerSecond);
    }

    CompletionStage<Void> flushCatalogs() {
        return work.get(0).flushCatalogs();
    }

    Uploads uploads() {
        return work.get(0).uploads();
    }

    TopicMetadata topic(String name) {
        return metadata.view().topic(name).orElseThrow();
    }

    SegmentMetadata row(int number) {
        return topic(TOPIC).segment(number).orElseThrow();
    }

    RemoteCopy copy(int number) {
        return row(number).remote().orElseThrow();
    }

    Tiering tiering() {
        return metadata.view().tiering().orElseThrow();
    }

    List<Tiering.Upload> begun() {
        return metadata.proposed().stream()
                .filter(TieringCommand.BeginUpload.class::isInstance)
                .map(command -> ((TieringCommand.BeginUpload) command).upload())
                .toList();
    }

    List<String> keys() throws IOException {
        return objects.list("").stream()
                .map(ObjectStore.Item::key)
                .filter(key -> !key.endsWith("/cluster"))
                .toList();
    }

    static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
    }

    @Override
    public void close() {
        stores.forEach(SegmentStore::close);
    }

    private final class Faulty implements ObjectStore {
        private final int node;

        Faulty(int node) {
            this.node = node;
        }

        private void before(String request) throws IOException {
            requests.add(request);
            fault.before(node, request);
        }

        @Override
        public Upload create(String key) {
            var written = new ByteArrayOutputStream();
            return new Upload() {
                @Override
                public void write(byte[] bytes) {
                    written.writeBytes(bytes);
                }

                @Override
                public void commit() throws IOException {
                    before("commit");
                    objects.create(key, written.toByteArray());
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public void replace(String key, byte[] bytes) throws IOException {
            objects.replace(key, bytes);
        }

        @Override
        public <T> T read(String key, long position, int length, RangeReader<T> reader)
                throws IOException {
            if (!key.endsWith("/cluster")) {
                before("read");
            }
            return objects.read(key, position, length, reader);
        }

        @Override
        public List<Item> list(String prefix) throws IOException {
            return objects.list(prefix);
        }

        @Override
        public void delete(String key) throws IOException {
            before("delete");
            objects.delete(key);
        }

        @Override
        public void close() {}
    }
}
