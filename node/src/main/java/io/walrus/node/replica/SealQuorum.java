package io.walrus.node.replica;

import io.walrus.metadata.Replica;
import io.walrus.node.storage.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Has replicas get all entries of a segment and seal it, and collects those that have. Any thread;
 * the lock guards the list.
 */
final class SealQuorum {

    /** How long a slower replica is waited for when enough have sealed; it is copied to later. */
    private static final long GRACE_MILLIS = 50;

    /** A live target may never seal, for example with a full disk. */
    private static final long SPARES_AFTER_MILLIS = 2_000;

    private static final long AGAIN_MILLIS = 20;
    private static final long MILLIS_MAX = 20_000;

    private final ReplicaLinks links;
    private final Command.Copy request;
    private final int needed;
    private final List<Replica> sealed = new ArrayList<>();
    private final CompletableFuture<List<Replica>> done = new CompletableFuture<>();
    private int asked;

    private SealQuorum(ReplicaLinks links, Command.Copy request, int needed) {
        this.links = links;
        this.request = request;
        this.needed = needed;
    }

    /**
     * @param source a node that has the entries
     * @param targets who is to seal the segment, the source included
     * @param spares further nodes to ask if too few targets seal in time
     * @param needed how many of them must
     * @return those that have, once they are enough; fails if they never are
     */
    static CompletionStage<List<Replica>> of(
            ReplicaLinks links,
            StoredSegment segment,
            long count,
            int source,
            Collection<Replica> targets,
            Collection<Replica> spares,
            int needed) {
        var request = new Command.Copy(segment.topic().name(), segment.number(), count, source);
        var quorum = new SealQuorum(links, request, needed);
        quorum.asked = targets.size();
        targets.forEach(quorum::ask);
        links.later(SPARES_AFTER_MILLIS, () -> spares.forEach(quorum::ask));
        links.later(MILLIS_MAX, quorum::giveUp);
        return quorum.done;
    }

    private void ask(Replica target) {
        if (done.isDone()) {
            return;
        }
        links.ask(target.node(), request)
                .onComplete(
                        answer -> {
                            if (answer.result() instanceof Reply.Ok) {
                                add(target);
                            } else {
                                links.later(AGAIN_MILLIS, () -> ask(target));
                            }
                        });
    }

    private void add(Replica target) {
        int count;
        synchronized (this) {
            sealed.add(target);
            count = sealed.size();
        }
        if (count == asked) {
            finish();
        } else if (count == needed) {
            links.later(GRACE_MILLIS, this::finish);
        }
    }

    private void finish() {
        List<Replica> all;
        synchronized (this) {
            all = List.copyOf(sealed);
        }
        done.complete(all);
    }

    private void giveUp() {
        done.completeExceptionally(
                new IllegalStateException(
                        "expected %d replicas with all %d entries of segment %d of %s, found %s"
                                .formatted(
                                        needed,
                                        request.count(),
                                        request.segment(),
                                        request.topic(),
                                        sealed)));
    }
}
