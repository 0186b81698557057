package io.walrus.node.routing;

import io.vertx.core.Vertx;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.assembly.data.DataPlaneWiring;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.peer.PeerOptions;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.replica.BalanceOptions;
import io.walrus.node.segment.scrub.ScrubOptions;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.Maintenance;
import io.walrus.node.task.MemoryPlan;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SystemScheduler;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** The router of node 1 on a real store, in a cluster that is a {@link FakeMetadata}. */
public final class OneRouter implements AutoCloseable {

    public final Vertx vertx = Vertx.vertx();
    public final FakeMetadata metadata = new FakeMetadata();
    final PeerLinks links =
            new PeerLinks(
                    vertx,
                    new PeerOptions("peer", 1, 1, 30_000, 30_000, 1 << 20, () -> null),
                    new SystemScheduler("test-timer"));
    public final DataPlane dataPlane;
    public final DataPlaneWiring plane;
    final Maintenance maintenance;
    private final OpenStore open;

    public OneRouter(Path dir, int rpcMillis, LongSupplier clockNanos) {
        metadata.apply(new FoundCluster("cluster", 1, 1));
        metadata.apply(new RegisterNode(new NodeMetadata(1, "h:1", "h", 1, "store-1", 1), ""));
        open = OpenStore.in(dir, Runnable::run);
        plane =
                new DataPlaneWiring(
                        new LeaseHolder(1, "store-1", 1),
                        metadata,
                        open.store(),
                        links,
                        new NoGossip(),
                        (segment, epoch) ->
                                metadata.view()
                                        .segment(segment)
                                        .map(SegmentMetadata::leaderNode)
                                        .filter(leader -> leader == 1)
                                        .isPresent(),
                        new RoutingOptions(rpcMillis, 100, 10_000, 1_000, ReadRule.AT_MOST_ONCE),
                        () -> metadata.view().nodes().keySet(),
                        () -> -1,
                        withClock(clockNanos),
                        new NodeMemory(
                                new MemoryPlan(1 << 30, 256 << 20), 1 << 20, System::nanoTime),
                        BalanceOptions.OFF,
                        () -> new DiskUsage(0, 0, 0),
                        CleanerOptions.DEFAULTS,
                        ScrubOptions.DEFAULTS);
        dataPlane = plane.requests().dataPlane();
        maintenance = plane.routing().maintenance();
    }

    /** What an obliging node 2 answers, including the check of each new connection. */
    static Reply replyOfNodeTwo(Request request) {
        return request instanceof Command.Hello ? new Reply.Json("{\"node\":2}") : Reply.ok();
    }

    private static Scheduler withClock(LongSupplier clockNanos) {
        var system = new SystemScheduler("test-timer");
        return new Scheduler() {
            @Override
            public long nanoTime() {
                return clockNanos.getAsLong();
            }

            @Override
            public long currentTimeMillis() {
                return system.currentTimeMillis();
            }

            @Override
            public void schedule(long delayMillis, Runnable work) {
                system.schedule(delayMillis, work);
            }
        };
    }

    /** Begins with a topic that is there already. */
    public void startWith(String topic, int leader) {
        metadata.apply(new CreateTopic(topic, Placement.single(leader)));
        maintenance.start();
    }

    @Override
    public void close() {
        open.close();
        vertx.close()
                .toCompletionStage()
                .toCompletableFuture()
                .orTimeout(30, TimeUnit.SECONDS)
                .join();
    }
}
