package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Replica;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.RemovedSegments;
import io.walrus.node.storage.format.StoredSegment;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Copies a new generation from the node that built it to the nodes that will hold it. These are the
 * live holders of the segment that it replaces, filled up to the topic's number of replicas.
 *
 * <p>Unlike a seal, it has no client waiting for it, so it waits for every target that makes
 * progress. It chooses the targets again from each new view, because the publication would undo a
 * move or a repair that has finished in the meantime. For the same reason, the node that built the
 * generation keeps it only if it holds the old one or a replica is missing.
 *
 * <p>Any thread; nothing blocks. The lock guards the targets.
 */
final class GenerationQuorum {

    private static final long TICK_MILLIS = 200;

    /** A target is replaced after this many errors, which take a few seconds. */
    private static final int FAILURES_MAX = 20;

    /** A target is also replaced if its copy has not advanced for a minute. */
    private static final int IDLE_TICKS_MAX = 300;

    /** How long to wait for enough live nodes, since none is live during an election. */
    private static final int LACKING_TICKS_MAX = 50;

    /** What is known about the copy on one node. */
    private static final class Target {
        final AtomicInteger failures = new AtomicInteger();
        final AtomicInteger idleTicks = new AtomicInteger();
        final CopyProgress progress = new CopyProgress();
        volatile String problem = "";
        volatile boolean hasCopy;

        boolean hasFailed() {
            return !hasCopy && (failures.get() >= FAILURES_MAX || idleTicks.get() > IDLE_TICKS_MAX);
        }
    }

    private final MetadataService metadata;
    private final ReplicaLinks links;
    private final Supplier<Set<Integer>> liveNodes;
    private final Replica self;
    private final StoredSegment output;
    private final long count;
    private final Map<Replica, Target> targets = new LinkedHashMap<>();
    private final AtomicInteger lackingTicks = new AtomicInteger();
    private final CompletableFuture<List<Replica>> done = new CompletableFuture<>();

    GenerationQuorum(
            MetadataService metadata,
            ReplicaLinks links,
            Supplier<Set<Integer>> liveNodes,
            Replica self,
            StoredSegment output,
            long count) {
        this.metadata = metadata;
        this.links = links;
        this.liveNodes = liveNodes;
        this.self = self;
        this.output = output;
        this.count = count;
    }

    /** See {@link Replication#replicate}. */
    CompletionStage<List<Replica>> begin() {
        tick();
        return done;
    }

    private void tick() {
        targets().forEach(target -> target.idleTicks.incrementAndGet());
        lackingTicks.incrementAndGet();
        proceed();
        if (!done.isDone()) {
            links.scheduler().schedule(TICK_MILLIS, this::tick);
        }
    }

    private void proceed() {
        ClusterMetadata view = metadata.view();
        Optional<TopicMetadata> topic = output.topic().knownIn(view);
        if (topic.isEmpty() || RemovedSegments.isObsolete(output, view)) {
            done.completeExceptionally(
                    Reason.CHANGED.refusal(output + " can no longer be published"));
            return;
        }
        int wanted = view.replicasOf(topic.get());
        int needed = wanted / 2 + 1;
        Set<Integer> live = liveNodes.get();
        List<Replica> chosen = live.isEmpty() ? List.of() : choose(view, topic.get(), live, wanted);
        if (chosen.size() >= needed) {
            lackingTicks.set(0);
            chosen.forEach(this::ask);
            if (chosen.stream().allMatch(this::hasCopy)) {
                done.complete(chosen);
            }
        } else if (lackingTicks.get() > LACKING_TICKS_MAX) {
            Stream<String> problems = targets().stream().map(target -> target.problem);
            done.completeExceptionally(
                    Reason.PEER_UNAVAILABLE.refusal(
                            "expected %d live nodes that can store %s, found %d%s"
                                    .formatted(
                                            needed,
                                            output,
                                            chosen.size(),
                                            String.join("", problems.toList()))));
        }
    }

    private List<Replica> choose(
            ClusterMetadata view, TopicMetadata topic, Set<Integer> live, int wanted) {
        List<Integer> holders =
                topic.segment(output.number()).map(old -> old.holders(view)).orElse(List.of());
        List<Integer> usable =
                view.nodes().keySet().stream()
                        .filter(node -> live.contains(node) && !view.isDraining(node))
                        .filter(node -> !hasFailed(replicaOn(view, node)))
                        .toList();
        List<Integer> chosen = new ArrayList<>();
        fill(view, chosen, wanted, holders.stream().filter(usable::contains).toList());
        fill(view, chosen, wanted, usable);
        // This node has a copy even while it is draining.
        fill(view, chosen, wanted / 2 + 1, self.isIn(view) ? List.of(self.node()) : List.of());
        // The first holder is the cleaner, which must not change in the middle of its pass.
        return Stream.concat(holders.stream().filter(chosen::contains), chosen.stream())
                .distinct()
                .map(node -> replicaOn(view, node))
                .toList();
    }

    private void fill(
            ClusterMetadata view, List<Integer> chosen, int upTo, Collection<Integer> candidates) {
        List<Integer> left = new ArrayList<>(candidates);
        left.removeAll(chosen);
        while (chosen.size() < upTo && !left.isEmpty()) {
            List<Integer> best = ReplicaPlacement.best(view, chosen, left);
            long turn = output.topic().id() + output.number();
            Integer next =
                    best.contains(self.node())
                            ? self.node()
                            : best.get(Math.floorMod(turn, best.size()));
            chosen.add(next);
            left.remove(/* element */ next);
        }
    }

    private static Replica replicaOn(ClusterMetadata view, int node) {
        return new Replica(node, view.node(node).orElseThrow().storeId());
    }

    private void ask(Replica replica) {
        var target = new Target();
        if (replica.equals(self) || !add(replica, target)) {
            return;
        }
        links.outageQueue(replica.node())
                .repeat(
                        () -> links.copy(replica.node(), output, count, self.node()),
                        () -> done.isDone() || target.hasFailed(),
                        failure -> refused(target, failure))
                .whenComplete(
                        (reply, abandoned) -> {
                            target.hasCopy = abandoned == null;
                            proceed();
                        });
    }

    private static void refused(Target target, Throwable failure) {
        RefusedException refusal = Refusals.from(failure);
        if (!refusal.is(Reason.COPYING)) {
            target.problem = "; " + refusal.reply().message();
            target.failures.incrementAndGet();
        } else if (target.progress.advancesWith(refusal.reply())) {
            target.idleTicks.set(0);
        }
    }

    private synchronized boolean add(Replica replica, Target target) {
        return targets.putIfAbsent(replica, target) == null;
    }

    private synchronized boolean hasCopy(Replica replica) {
        Target target = targets.get(replica);
        return replica.equals(self) || (target != null && target.hasCopy);
    }

    private synchronized boolean hasFailed(Replica replica) {
        Target target = targets.get(replica);
        return target != null && target.hasFailed();
    }

    private synchronized List<Target> targets() {
        return List.copyOf(targets.values());
    }
}
