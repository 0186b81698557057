package io.walrus.node.assembly.maintenance;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.ViewChange;
import io.walrus.node.operation.append.AppendRouter;
import io.walrus.node.operation.backup.Restores;
import io.walrus.node.operation.coordinator.CoordinatorRuntime;
import io.walrus.node.operation.cursor.CursorRepair;
import io.walrus.node.operation.cursor.SharedCursors;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.routing.RoutingOptions;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.segment.AbandonedSegments;
import io.walrus.node.segment.Drain;
import io.walrus.node.segment.LeadershipTransfer;
import io.walrus.node.segment.RemovedSegments;
import io.walrus.node.segment.Rollover;
import io.walrus.node.segment.SegmentReconciler;
import io.walrus.node.segment.compaction.Cleaner;
import io.walrus.node.segment.replica.Rebalancer;
import io.walrus.node.segment.replica.ReplicaMonitor;
import io.walrus.node.segment.replica.Replication;
import io.walrus.node.segment.replica.SegmentPacker;
import io.walrus.node.segment.replica.UnreplicatedSegments;
import io.walrus.node.segment.retention.RetentionMonitor;
import io.walrus.node.segment.scrub.Scrubber;
import io.walrus.node.segment.tiering.StoreRegistration;
import io.walrus.node.segment.tiering.TieringWork;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stalls;
import io.walrus.node.task.Ticker;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The work of a node that no request triggers: it follows the metadata, retries what waits or has
 * failed, and slowly sweeps the topics. Each part has a {@link Ticker}, which runs only while that
 * part has pending work.
 *
 * <p>The tickers run on the scheduler's thread, and {@link #onChange} runs beside them on a thread
 * of the metadata.
 */
public final class Maintenance {

    /** The parts that open, seal, compact and remove segments. */
    public record Segments(
            SegmentReconciler reconciler,
            Rollover rollover,
            LeadershipTransfer transfer,
            Drain drain,
            RemovedSegments removed,
            RetentionMonitor retention,
            Cleaner cleaner) {}

    /** The parts that keep the replicas complete, well placed, compressed and uploaded. */
    public record Copies(
            Replication replication,
            ReplicaMonitor monitor,
            UnreplicatedSegments unreplicated,
            CursorRepair cursors,
            Rebalancer rebalancer,
            SegmentPacker packer,
            Scrubber scrubber,
            TieringWork tiering,
            StoreRegistration registration) {}

    /** The parts in which requests wait. */
    public record Requests(
            AppendRouter appends,
            Waiters waiters,
            SharedCursors cursors,
            Groups groups,
            CoordinatorRuntime coordinators,
            Participants participants,
            Restores restores) {}

    private static final long SLOW_TICK_MILLIS = 500;

    /** How many topics one round of the monitor checks although they have not changed. */
    private static final int SWEPT_TOPICS_MAX = 256;

    private final MetadataService metadata;
    private final PeerLinks peers;

    private final Segments segments;
    private final Copies copies;
    private final Requests requests;
    private final AbandonedSegments abandoned;
    private volatile boolean isStarted;

    /** Makes the parts see one change at a time, and guards the next two fields. */
    private final Lock changing = new ReentrantLock();

    private ClusterMetadata reportedView = ClusterMetadata.EMPTY;

    /** The name at which the next sweep begins. */
    private String sweptUpTo = "";

    /** The work that runs every {@link RoutingOptions#leaseSyncMillis} while it is pending. */
    private final List<Ticker> ticks = new ArrayList<>();

    /** The work that runs every {@link #SLOW_TICK_MILLIS} while it is pending. */
    private final List<Ticker> slowTicks = new ArrayList<>();

    /** The work that runs every {@link RoutingOptions#monitorMillis} while it is pending. */
    private final List<Ticker> monitors = new ArrayList<>();

    public Maintenance(
            MetadataService metadata,
            PeerLinks peers,
            Stalls stalls,
            Segments segments,
            Copies copies,
            Requests requests) {
        this.metadata = metadata;
        this.peers = peers;

        this.segments = segments;
        this.copies = copies;
        this.requests = requests;
        this.abandoned = new AbandonedSegments(metadata);

        ticks.add(requests.cursors().ticker());
        ticks.add(segments.rollover().ticker());
        ticks.add(copies.monitor().ticker());
        monitors.add(always(copies.monitor()::monitor));

        ticks.add(copies.unreplicated().ticker());
        ticks.add(copies.registration().ticker());
        ticks.add(segments.transfer().ticker());
        ticks.add(requests.appends().ticker());
        ticks.add(requests.waiters().retryTicker());

        monitors.add(segments.removed().ticker());

        slowTicks.add(segments.retention().surveyTicker());
        slowTicks.add(segments.cleaner().ticker());
        slowTicks.add(segments.drain().ticker());
        slowTicks.add(requests.appends().hangTicker());
        slowTicks.add(requests.appends().transactions().ticker());
        slowTicks.add(stalls.ticker());
        slowTicks.add(copies.cursors().ticker());
        slowTicks.add(copies.packer().ticker());
        slowTicks.addAll(copies.tiering().tickers());

        monitors.add(always(this::checkDue));
    }

    private static Ticker always(Runnable work) {
        return new Ticker(
                () -> {
                    work.run();
                    return true;
                });
    }

    /** Starts to follow the metadata; call it when store and metadata are open. */
    public void start() {
        isStarted = true;
        segments.retention().surveyTicker().tick();
        onChange(ViewChange.whole(metadata.view()));
        copies.cursors().checkAll();
    }

    /**
     * Reacts to a change of the metadata. Only the topics that it names are checked, since there
     * may be many.
     */
    public void onChange(ViewChange change) {
        if (!isStarted) {
            return;
        }
        changing.lock();
        try {
            reportedView = change.view();
            report(change);
            requests.waiters().onChange(change);
            requests.restores().onChange();
        } finally {
            changing.unlock();
        }
    }

    private void report(ViewChange change) {
        segments.retention().onChange(change);
        segments.cleaner().onChange(change);
        requests.groups().onChange(change);
        requests.coordinators().onChange(change);

        boolean hasLostTopics = segments.reconciler().onChange(change);
        if (hasLostTopics) {
            requests.cursors().forgetDeleted(change);
        }
        segments.removed().onChange(change);
        segments.transfer().onChange(change);
        copies.unreplicated().onChange(change);
        copies.monitor().onChange(change);
        copies.rebalancer().onChange(change);
        copies.packer().onChange(change);
        copies.tiering().onChange(change);
        copies.registration().onChange();
        requests.appends().onChange(change);
    }

    /** Starts the timers, each of which runs only while its part has pending work. */
    public void startTimers(Scheduler scheduler, RoutingOptions options) {
        ticks.forEach(ticker -> ticker.start(scheduler, options.leaseSyncMillis()));
        slowTicks.forEach(ticker -> ticker.start(scheduler, SLOW_TICK_MILLIS));
        monitors.forEach(ticker -> ticker.start(scheduler, options.monitorMillis()));
    }

    /** Retries waiting and failed work now, and refuses requests whose time is up. */
    public void tick() {
        ticks.forEach(Ticker::tick);
        slowTicks.forEach(Ticker::tick);
    }

    /** Runs the slow checks now, for all topics. */
    public void monitor() {
        onChange(ViewChange.whole(metadata.view()));
        monitors.forEach(Ticker::tick);
    }

    /**
     * Sweeps some topics, applies retention and loads groups where that is due, and disconnects
     * nodes that have left the cluster.
     */
    private void checkDue() {
        ClusterMetadata view = metadata.view();
        peers.keepOnly(view.nodes().values());
        if (!isStarted) {
            return;
        }
        sweep();
        abandoned.monitor();
        segments.retention().monitor();
        segments.cleaner().monitor();
        requests.groups().monitor();
        copies.rebalancer().monitor();
        copies.scrubber().monitor();
    }

    /**
     * Reports the next few topics as changed, so that work whose trigger was lost is not stuck
     * forever. It uses the last reported view, because the parts compare each view with the one
     * before, and would miss the other changes of a newer one.
     */
    private void sweep() {
        if (!changing.tryLock()) {
            return;
        }
        try {
            var names = new TreeSet<String>();
            Iterator<String> next = reportedView.topics().tailMap(sweptUpTo).keySet().iterator();
            while (next.hasNext() && names.size() < SWEPT_TOPICS_MAX) {
                names.add(next.next());
            }
            sweptUpTo = next.hasNext() ? next.next() : "";
            report(new ViewChange(reportedView, Optional.of(names)));
        } finally {
            changing.unlock();
        }
    }

    /** Stores the positions of shared cursors that would otherwise be stored a little later. */
    public CompletionStage<Void> storeCursors() {
        return requests.cursors().storeAll();
    }

    /** Ends all long polls, now and later, so that they do not delay a shutdown. */
    public void stopWaiting() {
        requests.waiters().stop();
    }

    /** Ends the work that this node does for other replicas. */
    public void stop() {
        ticks.forEach(Ticker::stop);
        slowTicks.forEach(Ticker::stop);
        requests.coordinators().stop();
        requests.participants().stop();
        monitors.forEach(Ticker::stop);
        segments.cleaner().stop();
        segments.removed().stop();
        copies.rebalancer().stop();
        copies.packer().stop();
        copies.tiering().stop();
        copies.scrubber().stop();
        copies.cursors().stop();
        copies.replication().stop();
    }
}
