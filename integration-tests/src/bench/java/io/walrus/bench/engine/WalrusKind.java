package io.walrus.bench.engine;

import io.walrus.wal.Backend;
import io.walrus.wal.Entry;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.ReadConsistency;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Walrus through its public API, with its defaults apart from the fsync policy, the backend and
 * shared files.
 */
final class WalrusKind implements EngineKind {
    /** How entries are consumed. */
    enum Reads {
        ONE_BY_ONE,
        BATCHES,
        IN_PLACE
    }

    private static final int BATCH_BYTES = 64 << 10;
    private static final int VISITED_ENTRIES = 100;

    private final Backend backend;
    private final Reads reads;
    private final boolean usesDirectIo;

    WalrusKind(Backend backend, Reads reads) {
        this(backend, reads, false);
    }

    WalrusKind(Backend backend, Reads reads, boolean usesDirectIo) {
        this.backend = backend;
        this.reads = reads;
        this.usesDirectIo = usesDirectIo;
    }

    @Override
    public LogEngine open(EngineSetup setup) {
        FsyncPolicy policy =
                switch (setup.durability()) {
                    case NONE -> FsyncPolicy.none();
                    case EVERY -> FsyncPolicy.every(Duration.ofMillis(200));
                    case EACH -> FsyncPolicy.each();
                };
        WalOptions options =
                WalOptions.in(setup.directory())
                        .fsync(policy)
                        .reads(ReadConsistency.atMostOnce())
                        .backend(backend);
        Wal wal = Wal.open(options);
        wal.shareFilesAbove(256);
        if (usesDirectIo) {
            wal.useDirectIo();
        }
        return new Walrus(setup, wal);
    }

    private final class Walrus implements LogEngine {
        private final EngineSetup setup;
        private final Wal wal;

        Walrus(EngineSetup setup, Wal wal) {
            this.setup = setup;
            this.wal = wal;
        }

        @Override
        public TopicAppender appender(int topic) {
            String name = setup.topicName(topic);
            return new TopicAppender() {
                @Override
                public void append(byte[] payload) {
                    wal.append(name, payload);
                }

                @Override
                public void appendAsync(byte[] payload, Ack acked) {
                    wal.appendAsync(name, ByteBuffer.wrap(payload))
                            .whenComplete((offset, failure) -> acked.done(failure));
                }
            };
        }

        @Override
        public AppendWindow window(int topic, int size) {
            String name = setup.topicName(topic);
            var futures = new CompletableFuture<?>[size];
            return new AppendWindow() {
                @Override
                public void send(long number, byte[] payload) {
                    futures[(int) (number % size)] =
                            wal.appendAsync(name, ByteBuffer.wrap(payload)).toCompletableFuture();
                }

                @Override
                public void await(long number) {
                    futures[(int) (number % size)].join();
                }
            };
        }

        @Override
        public long scan(int topic, EntryVisitor visitor) {
            String name = setup.topicName(topic);
            long start = wal.startOffset(name);
            long end =
                    wal.visit(
                            name,
                            start,
                            (offset, timestamp, payload) -> {
                                visitor.see(payload);
                                return true;
                            });
            return end - start;
        }

        @Override
        public TopicConsumer consumer(int topic) {
            String name = setup.topicName(topic);
            return switch (reads) {
                case ONE_BY_ONE -> visitor -> takeOne(name, visitor);
                case BATCHES -> visitor -> takeBatch(name, visitor);
                case IN_PLACE ->
                        visitor ->
                                wal.visitNext(
                                        name,
                                        VISITED_ENTRIES,
                                        (offset, timestamp, payload) -> {
                                            visitor.see(payload);
                                            return true;
                                        });
            };
        }

        @Override
        public void rewind(int topic) {
            wal.seek(setup.topicName(topic), "", 0);
        }

        private int takeOne(String name, EntryVisitor visitor) {
            Optional<Entry> entry = wal.readNext(name, true);
            entry.ifPresent(one -> visitor.see(one.payload()));
            return entry.isPresent() ? 1 : 0;
        }

        private int takeBatch(String name, EntryVisitor visitor) {
            List<Entry> entries = wal.readBatch(name, BATCH_BYTES, true);
            entries.forEach(one -> visitor.see(one.payload()));
            return entries.size();
        }

        @Override
        public void seal(int topic) {
            wal.seal(setup.topicName(topic));
        }

        @Override
        public int topicCount() {
            return wal.topics().size();
        }

        @Override
        public long entryCount(int topic) {
            return wal.entryCount(setup.topicName(topic));
        }

        @Override
        public void close() {
            wal.close();
        }
    }
}
