package io.walrus.node.routing.wait;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.routing.wait.Waiters.Event;
import io.walrus.node.task.Retry;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SerialTask;
import io.walrus.protocol.Command;
import io.walrus.protocol.WatchCommand.Item;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Wakes the {@link Waiters} of this node when a leader or coordinator elsewhere has something new.
 *
 * <p>A watch is a WAIT that the other node runs on behalf of this one. When that WAIT ends, for any
 * reason, the other node sends a signal back, and the waiters check again. A watch ends at once if
 * the entry is already there, so nothing is missed between a check and the watch.
 *
 * <p>All watches and signals for one node share one stream of WATCH requests. They occupy no
 * connection, and there is at most one watch for each segment and node. Any thread may call;
 * nothing blocks.
 */
public final class Watches {

    /** Runs the WAITs that other nodes have asked for. */
    @FunctionalInterface
    public interface Source {
        /**
         * Returns what cancels the WAIT, after which its end is ignored.
         *
         * @param ended gets true if the WAIT has failed
         */
        Runnable await(Item place, int millis, Consumer<Boolean> ended);
    }

    /** A WAIT for this segment of a group's state, which never exists, waits for work. */
    public static final int GROUP_SEGMENT = Integer.MAX_VALUE;

    /** The pause after a failure, which keeps a watch from ending and starting in a loop. */
    static final long PAUSE_MILLIS = 100;

    private static final long PAUSE_MILLIS_MAX = 1_000;

    /** How long a watch lasts, and how long a WATCH is resent. */
    private static final int WATCH_MILLIS = 60_000;

    /** A watch whose request or signal was never delivered ends after this time. */
    private static final int SIGNAL_MILLIS_MAX = WATCH_MILLIS + 2_000;

    private static final int REQUEST_BYTES_MAX = 64 << 10;

    private record Target(String partition, int segment) {
        static Target of(Item item) {
            return new Target(item.partition(), item.segment());
        }
    }

    private record Started(long offset, Runnable cancelTimeout) {}

    /** What is still to be sent for a target. */
    private record Slot(Target target, boolean isSignal) {}

    private final int self;
    private final MetadataService metadata;
    private final PeerLinks peers;
    private final Scheduler scheduler;
    private final Waiters waiters;
    private final Source source;
    private final WatchLinks remote;
    private final Map<Integer, Link> links = new ConcurrentHashMap<>();

    public Watches(
            int self,
            MetadataService metadata,
            PeerLinks peers,
            Scheduler scheduler,
            Waiters waiters,
            Source source) {
        this.self = self;
        this.metadata = metadata;
        this.peers = peers;
        this.scheduler = scheduler;
        this.waiters = waiters;
        this.source = source;
        this.remote = new WatchLinks(self, peers, scheduler);
    }

    /**
     * Signals {@link Event#ENTRIES} once, no later than when a node has an entry at a place.
     *
     * @param segment 0 stands for the shared cursor
     */
    public void watch(int node, String partition, int segment, long offset) {
        link(node).watch(new Item(false, partition, segment, offset));
    }

    /** Whether an entry at that place has not been signalled yet, and will be. */
    public boolean isWatching(int node, String partition, int segment, long offset) {
        return link(node).covers(new Target(partition, segment), offset);
    }

    /**
     * Signals {@link Event#WORK} once, no later than when a group has an entry to hand out.
     *
     * @param coordinator may be this node
     * @param state the topic that stores the group's state
     */
    public void watchGroup(int coordinator, String state) {
        watch(coordinator, state, GROUP_SEGMENT, 0);
    }

    /** Whether work for a group has not been signalled yet, and will be. */
    public boolean isWatchingGroup(int coordinator, String state) {
        return isWatching(coordinator, state, GROUP_SEGMENT, 0);
    }

    /** Signals {@link Event#WORK} on every node, whether or not the group has an entry. */
    public void signalGroupEverywhere(String state) {
        var signal = new Item(true, state, GROUP_SEGMENT, 0);
        metadata.view().nodes().keySet().forEach(node -> link(node).send(signal));
    }

    /** Accepts the watches and signals of a node. */
    public void receive(int node, List<Item> items) {
        Link link = link(node);
        for (Item item : items) {
            if (item.isSignal()) {
                link.end(Target.of(item));
            } else {
                link.serve(item);
            }
        }
    }

    private Link link(int node) {
        return links.computeIfAbsent(node, Link::new);
    }

    /** A WAIT that this node runs for another one. */
    private static final class Served {
        final long offset;
        final CompletableFuture<Void> cancelled = new CompletableFuture<>();

        Served(long offset) {
            this.offset = offset;
        }
    }

    /** The watches between this node and one other. The lock guards the maps and the boot. */
    private final class Link {
        private final int nodeId;
        private final Map<Target, Started> started = new HashMap<>();
        private final Map<Target, Served> served = new HashMap<>();
        private final Map<Slot, Item> unsent = new LinkedHashMap<>();
        private final SerialTask sending = new SerialTask(this::sendNext);

        /** The boot of the node that knows the started watches. */
        private Optional<NodeMetadata> boot = Optional.empty();

        Link(int nodeId) {
            this.nodeId = nodeId;
        }

        /** A restart changes the metadata, which wakes the waiters to start their watches again. */
        synchronized boolean covers(Target target, long offset) {
            Optional<NodeMetadata> now = metadata.view().node(nodeId);
            if (!now.equals(boot)) {
                boot = now;
                List.copyOf(started.keySet()).forEach(this::forget);
            }
            Started watch = started.get(target);
            return watch != null && watch.offset() <= offset;
        }

        void watch(Item item) {
            Target target = Target.of(item);
            synchronized (this) {
                if (covers(target, item.offset())) {
                    return;
                }
                forget(target);
                Runnable cancel = scheduler.scheduleTimeout(SIGNAL_MILLIS_MAX, () -> end(target));
                started.put(target, new Started(item.offset(), cancel));
            }
            send(item);
        }

        private synchronized void forget(Target target) {
            Started watch = started.remove(target);
            if (watch != null) {
                watch.cancelTimeout().run();
            }
        }

        void end(Target target) {
            forget(target);
            waiters.signal(
                    target.segment() == GROUP_SEGMENT ? Event.WORK : Event.ENTRIES,
                    target.partition());
        }

        /** A WAIT at a lower offset ends no later, so it serves both. */
        void serve(Item item) {
            var next = new Served(item.offset());
            Served earlier;
            synchronized (this) {
                earlier = served.get(Target.of(item));
                if (earlier != null && earlier.offset <= item.offset()) {
                    return;
                }
                served.put(Target.of(item), next);
            }
            if (earlier != null) {
                earlier.cancelled.complete(null);
            }
            Runnable cancel =
                    source.await(
                            item,
                            WATCH_MILLIS,
                            hasFailed ->
                                    scheduler
                                            .delay(hasFailed ? PAUSE_MILLIS : 0)
                                            .thenRun(() -> signal(Target.of(item), next)));
            var _ = next.cancelled.thenRun(cancel);
        }

        private void signal(Target target, Served ended) {
            synchronized (this) {
                if (!served.remove(target, ended)) {
                    return;
                }
            }
            send(new Item(true, target.partition(), target.segment(), 0));
        }

        private void send(Item item) {
            synchronized (this) {
                unsent.merge(
                        new Slot(Target.of(item), item.isSignal()),
                        item,
                        (one, other) -> one.offset() <= other.offset() ? one : other);
            }
            sending.request();
        }

        private CompletionStage<?> sendNext() {
            var items = new ArrayList<Item>();
            List<Buffer> entries = takeUnsent(items);
            if (entries.isEmpty()) {
                return CompletableFuture.completedStage(null);
            }
            sending.request();

            return new Retry(scheduler, PAUSE_MILLIS, PAUSE_MILLIS_MAX)
                    .until(() -> deliver(items, entries), isDelivered -> isDelivered, WATCH_MILLIS);
        }

        private synchronized List<Buffer> takeUnsent(List<Item> taken) {
            var entries = new ArrayList<Buffer>();
            long bytesLeft = Math.min(REQUEST_BYTES_MAX, peers.recordBytesMax()) / 2;
            Iterator<Item> items = unsent.values().iterator();
            while (items.hasNext() && bytesLeft > 0 && entries.size() < Command.BATCH_ENTRIES_MAX) {
                Item item = items.next();
                taken.add(item);
                Buffer entry = item.encode();
                items.remove();
                entries.add(entry);
                bytesLeft -= entry.length();
            }
            return entries;
        }

        private CompletionStage<Boolean> deliver(List<Item> items, List<Buffer> encoded) {
            if (nodeId == self) {
                receive(self, items);
                return CompletableFuture.completedStage(true);
            }
            return metadata.view()
                    .node(nodeId)
                    .map(node -> remote.send(node, encoded, item -> end(Target.of(item))))
                    .orElseGet(() -> CompletableFuture.completedStage(false));
        }
    }
}
