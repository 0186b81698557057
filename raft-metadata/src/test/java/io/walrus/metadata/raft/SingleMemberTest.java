package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.NodeImpl;
import io.vertx.core.Vertx;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RollOver;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.lease.LastSegment;
import io.walrus.metadata.lease.LeaseGate;
import io.walrus.metadata.lease.LeaseVerdict;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import jdk.jfr.consumer.RecordingStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class SingleMemberTest {
    @TempDir Path directory;
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void closeVertx() {
        await(vertx.close().toCompletionStage());
    }

    @Test
    void foundsAClusterOnceAndKeepsItsStateAcrossThreeRestarts() {
        String clusterId = "";
        long previousBoot = 0;
        for (int boot = 1; boot <= 3; boot++) {
            RaftMetadata node = start();
            assertThat(node.view().node(1).orElseThrow().boot())
                    .isEqualTo(node.holder().boot())
                    .isGreaterThan(previousBoot);
            previousBoot = node.holder().boot();
            assertThat(node.status().role()).isEqualTo("Leader");
            assertThat(node.status().leader()).isEqualTo(1);
            assertThat(clusterId.isEmpty() || node.view().clusterId().equals(clusterId)).isTrue();
            clusterId = node.view().clusterId();
            Outcome outcome =
                    await(node.propose(new CreateTopic("topic-" + boot, Placement.single(1))));
            assertThat(outcome).isInstanceOf(Outcome.Applied.class);
            assertThat(node.view().topics()).hasSize(boot);
            await(node.close());
        }
    }

    @Test
    void restartedLeaderDoesNotResumeItsOpenSegmentUntilItIsRolledOver() {
        RaftMetadata node = start();
        await(node.propose(new CreateTopic("logs", Placement.single(1))));
        Members.eventually(() -> verdict(node) instanceof LeaseVerdict.Held);
        await(node.close());

        RaftMetadata again = start();
        assertThat(verdict(again)).isInstanceOf(LeaseVerdict.Outlived.class);
        SegmentMetadata open = again.view().topic("logs").orElseThrow().lastSegment();
        await(
                again.propose(
                        new RollOver(
                                new SegmentId("logs", 1),
                                open.epoch(),
                                again.holder().storeId(),
                                7,
                                CursorPosition.START,
                                Placement.single(1))));
        Members.eventually(() -> verdict(again) instanceof LeaseVerdict.Held);
        assertThat(again.view().topic("logs").orElseThrow().sealedCounts()).containsEntry(1, 7L);
        await(again.close());
    }

    /**
     * What the library does if a founder loses its majority while the second voter joins: the old
     * configuration needs nobody else, so its leader is valid until the end of time.
     */
    @Test
    void founderThatSteppedDownDoesNotWaitForItself() throws ReflectiveOperationException {
        RaftMetadata member = start();
        var node = (NodeImpl) NodeManager.getInstance().getAllNodes().get(0);
        long term = member.status().term();
        Method stepDown =
                NodeImpl.class.getDeclaredMethod(
                        "stepDown", long.class, boolean.class, Status.class);
        stepDown.setAccessible(true);
        Field lastLeader = NodeImpl.class.getDeclaredField("lastLeaderTimestamp");
        lastLeader.setAccessible(true);
        stepDown.invoke(node, term, false, Status.OK());
        lastLeader.setLong(node, Long.MAX_VALUE);
        Members.eventually(() -> member.status().term() > term);
        await(member.propose(new CreateTopic("logs", Placement.single(1))));
        await(member.close());
    }

    /** JRaft keeps its lock for as long as a disk hangs, and takes it before it writes a vote. */
    @Test
    void reportsItsStatusWhileJRaftHoldsItsLock() throws ReflectiveOperationException {
        RaftMetadata member = start();
        long lastIndex = member.status().lastLogIndex();
        Field field = NodeImpl.class.getDeclaredField("writeLock");
        field.setAccessible(true);
        var lock = (Lock) field.get(NodeManager.getInstance().getAllNodes().get(0));
        lock.lock();
        try {
            var status = await(CompletableFuture.supplyAsync(member::status));
            assertThat(status.lastLogIndex()).isGreaterThanOrEqualTo(lastIndex);
            assertThat(status.voters()).containsExactly(1);
        } finally {
            lock.unlock();
        }
        Members.eventually(() -> member.status().leader() == 1);
        await(member.close());
    }

    /** JRaft would take the signal that the JVM needs for it. */
    @Test
    void aFlightRecordingSamplesTheThreadsBesideAMember() {
        RaftMetadata node = start();
        var sampled = new CountDownLatch(1);
        try (var recording = new RecordingStream()) {
            recording.enable("jdk.ExecutionSample").withPeriod(Duration.ofMillis(10));
            recording.onEvent("jdk.ExecutionSample", sample -> sampled.countDown());
            recording.startAsync();
            Members.eventually(() -> isSampledWhileBusy(sampled));
        }
        await(node.close());
    }

    private static boolean isSampledWhileBusy(CountDownLatch sampled) {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(100);
        while (System.nanoTime() - end < 0 && sampled.getCount() > 0) {
            Thread.onSpinWait();
        }
        return sampled.getCount() == 0;
    }

    private static LeaseVerdict verdict(RaftMetadata node) {
        long deadline = node.leaseDeadlineNanos();
        return LeaseGate.check(
                node.view(),
                LastSegment.of(node.view(), "logs"),
                node.holder(),
                deadline,
                System.nanoTime());
    }

    private RaftMetadata start() {
        RaftMetadata node =
                await(
                        RaftMetadata.start(
                                vertx,
                                new RaftMetadataOptions()
                                        .dataDir(directory)
                                        .raftPort(0)
                                        .bootstrap(true)));
        await(node.ready());
        return node;
    }

    private static <T> T await(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().get(20, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
