package io.walrus.node.routing;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.group.Groups;
import io.walrus.node.peer.PeerLinks;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Lets idle workers wait for a signal from their group's coordinator, instead of polling it.
 *
 * <p>A watch at another node is a WAIT for the group's own topic, in a segment that never exists.
 * The coordinator always answers OK: when a TAKE may find an entry, or at the time-out. An earlier
 * release never answers OK, so a WAIT of no duration shows whether a node supports watches. Any
 * thread may call; nothing blocks.
 */
final class GroupWatches implements LongTakes.Watches {

    private static final int SEGMENT = Integer.MAX_VALUE;
    private static final int WATCH_MILLIS = 10_000;
    private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** What one boot of a node has answered. It is asked again after a while unless it said yes. */
    private record Probe(NodeMetadata node, boolean isSupported, long sentNanos) {}

    private record Term(long groupId, long epoch) {}

    private final int self;
    private final MetadataService metadata;
    private final PeerLinks peers;
    private final Groups groups;
    private final LongSupplier clockNanos;
    private final Map<Integer, Probe> probes = new ConcurrentHashMap<>();

    /** The watches at other nodes. Each takes a connection, so successive lines share it. */
    private final Map<Term, CompletableFuture<Void>> remote = new ConcurrentHashMap<>();

    GroupWatches(
            int self,
            MetadataService metadata,
            PeerLinks peers,
            Groups groups,
            LongSupplier clockNanos) {
        this.self = self;
        this.metadata = metadata;
        this.peers = peers;
        this.groups = groups;
        this.clockNanos = clockNanos;
    }

    @Override
    public Optional<TakeLine.Watch> watch(String topic, String group) {
        Optional<TopicMetadata> own = ownTopic(topic, group);
        if (own.isEmpty()) {
            return Optional.empty();
        }
        String name = own.get().name();
        int coordinator = own.get().lastSegment().leaderNode();
        var term = new Term(own.get().id(), own.get().epoch());
        BooleanSupplier isCurrent =
                () ->
                        ownTopic(topic, group)
                                .filter(now -> term.equals(new Term(now.id(), now.epoch())))
                                .isPresent();
        if (coordinator == self) {
            return Optional.of(new TakeLine.Watch(groups.awaitWork(name, WATCH_MILLIS), isCurrent));
        }
        return metadata.view()
                .node(coordinator)
                .filter(
                        node ->
                                remote.size() < LeaderWatches.WATCHES_MAX
                                        || remote.containsKey(term))
                .filter(node -> supportsWatches(node, name))
                .map(node -> new TakeLine.Watch(watchAt(node, name, term), isCurrent));
    }

    private Optional<TopicMetadata> ownTopic(String topic, String group) {
        ClusterMetadata view = metadata.view();
        return view.topic(topic)
                .flatMap(known -> view.topic(new GroupTopic(known.id(), group).name()));
    }

    private CompletionStage<?> watchAt(NodeMetadata node, String own, Term term) {
        var ended = new CompletableFuture<Void>();
        CompletableFuture<Void> running = remote.putIfAbsent(term, ended);
        if (running != null) {
            return running;
        }
        peers.waitAt(node, new Command.Wait(own, SEGMENT, 0, WATCH_MILLIS))
                .onComplete(
                        reply -> {
                            remote.remove(term);
                            ended.complete(null);
                        });
        return ended;
    }

    private boolean supportsWatches(NodeMetadata node, String own) {
        long now = clockNanos.getAsLong();
        Probe last = probes.get(node.id());
        if (last != null
                && last.node().equals(node)
                && (last.isSupported() || now - last.sentNanos() < PROBE_NANOS)) {
            return last.isSupported();
        }
        probes.put(node.id(), new Probe(node, false, now));
        peers.askBriefly(node, new Command.Wait(own, SEGMENT, 0, 0))
                .onSuccess(
                        reply ->
                                probes.put(
                                        node.id(),
                                        new Probe(node, reply instanceof Reply.Ok, now)));
        return false;
    }

    /** Returns whether a WAIT is the watch of another node. */
    static boolean isWatch(Command.Wait wait, RoutedRequest request) {
        return wait.segment() == SEGMENT && request.isForwarded() && GroupTopic.isOne(wait.topic());
    }

    /** Answers the watch of another node. */
    void answer(Command.Wait wait, RoutedRequest request) {
        if (wait.timeoutMillis() == 0) {
            request.answer().accept(Reply.ok());
        } else {
            groups.awaitWork(wait.topic(), wait.timeoutMillis())
                    .thenRun(() -> request.answer().accept(Reply.ok()));
        }
    }
}
