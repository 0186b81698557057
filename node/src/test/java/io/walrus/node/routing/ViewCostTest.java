package io.walrus.node.routing;

import io.vertx.core.Vertx;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand.CommitCursor;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.assembly.data.DataPlaneWiring;
import io.walrus.node.assembly.maintenance.Maintenance;
import io.walrus.node.routing.peer.PeerLinks;
import io.walrus.node.routing.peer.PeerOptions;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.replica.BalanceOptions;
import io.walrus.node.segment.scrub.ScrubOptions;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.SystemScheduler;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints what a change of the view costs the routing package of a node, with 1,000, 10,000 and
 * 100,000 topics that other nodes lead: once where the change says which topic it is about, once
 * where it does not; and what it does ten times a second where each of them was written through
 * this node before. A second to warm up for each. Measures and demands nothing, so it is run by
 * hand.
 */
@EnabledIfSystemProperty(named = "walrus.viewcost", matches = "true")
class ViewCostTest {

    private static final int[] TOPICS = {1_000, 10_000, 100_000};
    private static final AppendRequest ONE_ENTRY =
            new AppendRequest(
                    List.of(ByteBuffer.allocate(1)), false, true, 1, ProducerSequence.NONE);
    private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(1);

    @TempDir private Path dir;

    private final FakeMetadata metadata = new FakeMetadata();
    private long commits;

    @Test
    void costOfAViewChangeIsPrinted() {
        Vertx vertx = Vertx.vertx();
        try (OpenStore open = OpenStore.in(dir, Runnable::run)) {
            measure(vertx, open);
        } finally {
            vertx.close().toCompletionStage().toCompletableFuture().join();
        }
    }

    private void measure(Vertx vertx, OpenStore open) {
        metadata.apply(new FoundCluster("bench", 1, 1));
        for (int id = 1; id <= 2; id++) {
            var node = new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1);
            metadata.apply(new RegisterNode(node, ""));
        }
        DataPlaneWiring plane = plane(vertx, open);
        Maintenance maintenance = plane.maintenance();
        maintenance.start();
        System.out.printf("%9s %16s %16s %16s%n", "topics", "one topic", "any topic", "tick");
        for (int topics : TOPICS) {
            for (int i = metadata.view().topics().size(); i < topics; i++) {
                metadata.apply(new CreateTopic("topic-" + i, Placement.single(2)));
                plane.router().append("topic-" + i, ONE_ENTRY, (count, outcome) -> {});
            }
            System.out.printf(
                    "%,9d %13.1f us %13.1f us %13.1f us%n",
                    topics,
                    micros(maintenance, true),
                    micros(maintenance, false),
                    tickMicros(maintenance));
        }
    }

    private DataPlaneWiring plane(Vertx vertx, OpenStore open) {
        return new DataPlaneWiring(
                new LeaseHolder(1, "s1", 1),
                metadata,
                open.store(),
                new PeerLinks(
                        vertx,
                        new PeerOptions("peer", 1, 1_000, 1_000, 1 << 20, () -> null),
                        new SystemScheduler("test-timer")),
                (segment, epoch) -> true,
                new RoutingOptions(1_000, 100, 10_000, 1_000_000, ReadRule.AT_MOST_ONCE),
                () -> Set.of(1, 2),
                new SystemScheduler("test-timer"),
                new NodeMemory(256 << 20, 1 << 20, System::nanoTime),
                BalanceOptions.OFF,
                () -> new DiskUsage(0, 0, 0),
                CleanerOptions.DEFAULTS,
                ScrubOptions.DEFAULTS);
    }

    private static double tickMicros(Maintenance maintenance) {
        tickRound(maintenance);
        return tickRound(maintenance);
    }

    private static double tickRound(Maintenance maintenance) {
        long beganNanos = System.nanoTime();
        long ticks = 0;
        while (System.nanoTime() - beganNanos < ROUND_NANOS) {
            maintenance.tick();
            ticks++;
        }
        return (System.nanoTime() - beganNanos) / 1e3 / ticks;
    }

    /** What the commit itself takes is left out. */
    private double micros(Maintenance maintenance, boolean saysWhich) {
        round(maintenance, saysWhich);
        return round(maintenance, saysWhich);
    }

    private double round(Maintenance maintenance, boolean saysWhich) {
        int topics = metadata.view().topics().size();
        long beganNanos = System.nanoTime();
        long spentNanos = 0;
        long changes = 0;
        while (System.nanoTime() - beganNanos < ROUND_NANOS) {
            String name = "topic-" + ++commits * 7_919 % topics;
            long id = metadata.view().topic(name).orElseThrow().id();
            var place = new CursorPosition(1, commits);
            metadata.apply(new CommitCursor(name, id, "reader", place));
            Optional<Set<String>> which = saysWhich ? Optional.of(Set.of(name)) : Optional.empty();
            long lookedNanos = System.nanoTime();
            maintenance.onChange(new ViewChange(metadata.view(), which));
            spentNanos += System.nanoTime() - lookedNanos;
            changes++;
        }
        return spentNanos / 1e3 / changes;
    }
}
