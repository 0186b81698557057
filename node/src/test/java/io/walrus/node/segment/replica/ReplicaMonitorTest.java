package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.NodeFixture;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.peer.PeerOptions;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.storage.write.ReplicaFeed;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Stalls;
import io.walrus.node.task.SystemScheduler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 of three leads a segment. The other nodes accept connections and never answer. */
final class ReplicaMonitorTest {
    private static final LeaseHolder SELF = new LeaseHolder(1, "s1", 1);

    private final Vertx vertx = Vertx.vertx();
    private final FakeMetadata metadata = new FakeMetadata();
    private Set<Integer> live = Set.of(1, 2, 3);
    private final ManualScheduler scheduler = new ManualScheduler();
    private ServerSocket silent;
    private OpenStore open;
    private Replication replication;
    private ReplicaMonitor monitor;

    @BeforeEach
    void start(@TempDir Path dir) throws IOException {
        silent = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
        open = OpenStore.in(dir, Runnable::run);
        var peers =
                new PeerLinks(
                        vertx,
                        new PeerOptions("peer", 1, 1, 30_000, 30_000, 1 << 20, () -> null),
                        new SystemScheduler("test-timer"));
        replication =
                new Replication(
                        SELF,
                        metadata,
                        open.store(),
                        peers,
                        () -> live,
                        scheduler,
                        new Stalls(scheduler),
                        new MemoryBudget(64 << 20));
        var rollover =
                new Rollover(
                        SELF,
                        metadata,
                        open.store(),
                        null,
                        replication,
                        () -> live,
                        new Stalls(new SystemScheduler("test-timer")));
        monitor =
                new ReplicaMonitor(
                        SELF, metadata, replication, rollover, () -> live, scheduler::nanoTime);
    }

    @AfterEach
    void stop() throws IOException {
        replication.stop();
        silent.close();
        NodeFixture.await(vertx.close());
        open.close();
    }

    @Test
    void liveFollowerThatStoresNothingIsLeftOutOfTheNextSegment() {
        write(lead(1, 2));

        tickFor(4);
        assertThat(metadata.proposed()).isEmpty();
        tickFor(2);

        assertThat(topic().lastSegment().replicas()).containsExactly(3, 1);
    }

    @Test
    void followerGetsLongerIfTheDiskOfItsLeaderIsSlowToo() {
        write(lead(1, 2));
        open.store().disk().synced(2_000_000_000);

        tickFor(19);
        assertThat(metadata.proposed()).isEmpty();
        tickFor(2);

        assertThat(topic().lastSegment().replicas()).containsExactly(3, 1);
    }

    @Test
    void followerThatStoresNoCursorIsLeftOutToo() {
        lead(1, 2);
        replication.moveCursor(StoredSegment.of(topic(), 1).topic(), 1, new CursorPosition(1, 1));

        tickFor(6);

        assertThat(topic().lastSegment().replicas()).containsExactly(3, 1);
    }

    @Test
    void deadFollowerIsLeftOutSooner() {
        write(lead(1, 2));
        live = Set.of(1, 3);

        tickFor(2);

        assertThat(topic().lastSegment().replicas()).containsExactly(3, 1);
    }

    @Test
    void slowFollowersStayIfNoNodeCanReplaceThem() {
        write(lead(1, 2, 3));

        tickFor(60);

        assertThat(metadata.proposed()).isEmpty();
    }

    @Test
    void idleSegmentStaysOpen() {
        lead(1, 2);

        tickFor(60);

        assertThat(metadata.proposed()).isEmpty();
        assertThat(replication.takeBusy()).as("segments that are still watched").isEmpty();
        assertThat(monitor.tick()).as("needs another tick").isFalse();
    }

    @Test
    void pauseOfTheLeaderDoesNotCountAgainstItsFollower() {
        write(lead(1, 2));

        scheduler.advance(60_000);
        tickFor(1);

        assertThat(metadata.proposed()).isEmpty();
    }

    private ReplicaFeed lead(Integer... nodes) {
        metadata.apply(new MetadataCommand.FoundCluster("cluster", nodes.length, 2));
        for (int id = 1; id <= 3; id++) {
            var node =
                    new NodeMetadata(
                            id, "h:" + id, "127.0.0.1", silent.getLocalPort(), "s" + id, 1);
            metadata.apply(new MetadataCommand.RegisterNode(node, ""));
        }
        metadata.apply(new MetadataCommand.CreateTopic("events", new Placement(1, List.of(nodes))));
        return replication.open(
                StoredSegment.of(topic(), 1),
                topic().lastSegment(),
                DurableQuorum.of(1, List.of(nodes), 2));
    }

    private static void write(ReplicaFeed feed) {
        feed.written(0, List.of(ByteBuffer.allocate(8)), Instant.EPOCH);
    }

    private void tickFor(int seconds) {
        for (int tick = 0; tick < 10 * seconds; tick++) {
            scheduler.advance(100);
            monitor.tick();
        }
    }

    private TopicMetadata topic() {
        return metadata.view().topic("events").orElseThrow();
    }
}
