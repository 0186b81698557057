package io.walrus.node.storage.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.metadata.SegmentId;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.producer.AppendPipeline;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.task.SystemScheduler;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A lease that runs out between a write and its ack decides nothing until it is renewed or lost.
 */
final class LateLeaseTest {

    private static final StoredSegment SEGMENT = new StoredSegment(new StoredTopic("events", 1), 1);

    private enum Lease {
        HELD,
        LATE,
        LOST
    }

    @TempDir private Path dir;
    private final ExecutorService workers = Executors.newFixedThreadPool(2);
    private final AtomicInteger leaseChecks = new AtomicInteger();
    private volatile Lease lease = Lease.HELD;
    private volatile Runnable duringComparison = () -> {};
    private DurableQuorum quorum;
    private SegmentStore store;

    @BeforeEach
    void open() {
        var gate =
                new WriteGate() {
                    @Override
                    public boolean mayWrite(SegmentId segment, long epoch) {
                        return lease == Lease.HELD;
                    }

                    @Override
                    public boolean isLate(SegmentId segment, long epoch) {
                        leaseChecks.incrementAndGet();
                        return lease == Lease.LATE;
                    }

                    @Override
                    public OptionalLong baseOffsetOf(SegmentId segment) {
                        duringComparison.run();
                        return OptionalLong.of(0);
                    }
                };
        var options =
                new StorageOptions(
                        dir,
                        FsyncPolicy.none(),
                        100,
                        1 << 20,
                        1,
                        Backend.AUTO,
                        PackOptions.DEFAULTS);
        store =
                new SegmentStore(
                        options,
                        gate,
                        full -> {},
                        StorageObserver.NONE,
                        new SystemScheduler("test-timer"));
        store.open(workers, Wal::open);
        quorum = DurableQuorum.of(1, List.of(1, 2), 2);
        store.writers()
                .openSegment(SEGMENT, 1, quorum, ReplicaFeed.NONE)
                .toCompletableFuture()
                .join();
    }

    @AfterEach
    void close() {
        store.close();
        workers.shutdownNow();
    }

    @Test
    void anEntryIsAcknowledgedOnceTheLeaseIsRenewed() {
        CompletableFuture<AppendOutcome> outcome = writtenWhileTheLeaseEnds();
        int checks = leaseChecks.get();
        await().until(() -> leaseChecks.get() >= checks + 3);
        assertThat(outcome).isNotDone();

        lease = Lease.HELD;

        assertThat(outcome.join()).isEqualTo(new AppendOutcome.Appended(SEGMENT.id(), 0, 1));
    }

    @Test
    void nobodyCanTellWhatBecameOfItOnceTheLeaseIsLost() {
        CompletableFuture<AppendOutcome> outcome = writtenWhileTheLeaseEnds();

        lease = Lease.LOST;

        assertThat(outcome.join()).isInstanceOf(AppendOutcome.Unknown.class);
    }

    @Test
    void aLeaseThatIsNeverRenewedHoldsUpNobodyForEver() {
        assertThat(writtenWhileTheLeaseEnds().join()).isInstanceOf(AppendOutcome.Unknown.class);
    }

    @Test
    void conditionalAppendEndsASegmentWhoseLastWriteIsInDoubt() {
        CompletableFuture<AppendOutcome> inDoubt = writtenWhileTheLeaseEnds();
        lease = Lease.LOST;
        inDoubt.join();
        lease = Lease.HELD;

        assertThat(append(entry().onlyAt(0)).join()).isInstanceOf(AppendOutcome.NotHere.class);
        await().until(() -> store.writers().isStopped(SEGMENT));
    }

    @Test
    void refusalNamesNoEndOnceTheLeaseIsLost() {
        assertThat(append(entry().onlyAt(1)).join())
                .isEqualTo(new AppendOutcome.WrongOffset(1, 0, 0));

        duringComparison = () -> lease = Lease.LOST;

        assertThat(append(entry().onlyAt(1)).join()).isInstanceOf(AppendOutcome.NotHere.class);
    }

    @Test
    void confirmedResendIsReadable() {
        List<ByteBuffer> two = List.of(ByteBuffer.allocate(10), ByteBuffer.allocate(10));
        var numbered = new AppendRequest(two, true, false, 1, new ProducerSequence(7, 0));
        CompletableFuture<AppendOutcome> inDoubt = writtenWhileTheLeaseEnds(numbered);
        lease = Lease.LOST;
        assertThat(inDoubt.join()).isInstanceOf(AppendOutcome.Unknown.class);
        lease = Lease.HELD;
        assertThat(store.reads().readableCount(SEGMENT)).isZero();

        assertThat(append(numbered.only(0)).join()).isInstanceOf(AppendOutcome.Appended.class);

        assertThat(store.reads().readableCount(SEGMENT)).as("the whole batch").isEqualTo(2);
        assertThat(append(entry().onlyAt(0)).join())
                .isEqualTo(new AppendOutcome.WrongOffset(0, 2, 0));
    }

    private static AppendRequest entry() {
        return AppendRequest.of(List.of(ByteBuffer.allocate(10)));
    }

    private CompletableFuture<AppendOutcome> append(AppendRequest request) {
        var outcome = new CompletableFuture<AppendOutcome>();
        store.writers()
                .append(
                        SEGMENT,
                        request,
                        ProducerHistory.NONE,
                        new AppendPipeline(),
                        outcome::complete)
                .run();
        return outcome;
    }

    private CompletableFuture<AppendOutcome> writtenWhileTheLeaseEnds() {
        return writtenWhileTheLeaseEnds(entry());
    }

    private CompletableFuture<AppendOutcome> writtenWhileTheLeaseEnds(AppendRequest request) {
        CompletableFuture<AppendOutcome> outcome = append(request);
        await().until(() -> store.stats().entriesAppended() == request.count());
        lease = Lease.LATE;
        quorum.durable(2, request.count());
        return outcome;
    }
}
