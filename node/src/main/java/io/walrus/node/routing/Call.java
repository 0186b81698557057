package io.walrus.node.routing;

import io.walrus.internal.wire.ErrorToken;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.ReadErrors;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.Lane;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * One attempt of a routed request, as its operation sees it. The operation completes it with a
 * value, refuses it, or names the node that has to answer. A request that no node can answer now is
 * retried until its deadline.
 *
 * <p>Another node's reply reaches a connection unchanged, and is decoded only for a caller in this
 * node. Any thread may call; nothing blocks.
 */
public final class Call<T> {

    /** Lets even a request that waits for no leader outlast an ordinary download. */
    private static final long DOWNLOAD_GRACE_NANOS = 1_000_000_000L;

    private final Router router;
    private final RoutedRequest request;
    private final Route<?> route;
    private final ReplyCodec<T> codec;

    Call(Router router, RoutedRequest request, Route<?> route, ReplyCodec<T> codec) {
        this.router = router;
        this.request = request;
        this.route = route;
        this.codec = codec;
    }

    public void complete(T value) {
        if (value instanceof Reply reply) {
            request.answer().accept(reply);
        } else {
            request.answer().complete(codec, value);
        }
    }

    /** Completes with the value of a stage, or refuses with its failure. */
    public void completeWith(CompletionStage<T> outcome) {
        Stages.onComplete(outcome, this::complete, this::refuse);
    }

    /**
     * Completes with an outcome that is not retried, because it includes the waiting for a leader.
     */
    public void finishWith(CompletionStage<T> outcome) {
        request.answer().completeWith(codec, outcome);
    }

    /** Refuses the request, unless it is worth retrying and has time left. */
    public void refuse(Throwable failure) {
        RefusedException refusal = Refusals.from(failure);
        if (request.isRetriedAfter(refusal) && mayWaitAfter(refusal)) {
            RoutedRequest unreserved = request.answer().release(request);
            if (refusal.is(Reason.DOWNLOADING)) {
                retryAfter(
                        ColdReadException.downloadOf(failure).orElseGet(this::nextRetry),
                        unreserved,
                        refusal);
                return;
            }
            router.retryLater(
                    refusal.code().mayHaveHappened() ? unreserved.perhapsDone() : unreserved,
                    route);
        } else {
            request.answer().refuse(refusal);
        }
    }

    /** Another node does not report the end of its download, so it is asked again. */
    private CompletionStage<Void> nextRetry() {
        var due = new CompletableFuture<Void>();
        router.whenRetryIsDue(request, () -> due.complete(null));
        return due;
    }

    private void retryAfter(
            CompletionStage<Void> download, RoutedRequest unreserved, RefusedException refusal) {
        Stages.onSuccess(
                requester().awaitStore(download),
                resumes -> {
                    if (resumes) {
                        router.attempt(unreserved, route);
                    } else {
                        unreserved
                                .answer()
                                .refuse(
                                        refusal.withMessage(
                                                ErrorToken.GAVE_WAY.mark(refusal.message())));
                    }
                });
    }

    private boolean mayWaitAfter(RefusedException refusal) {
        return refusal.is(Reason.DOWNLOADING)
                ? router.clock.nanoTime() - request.deadlineNanos() < DOWNLOAD_GRACE_NANOS
                : hasTime() && !refusal.is(Reason.STORE_UNAVAILABLE);
    }

    public void refuse(ErrorCode code, String message) {
        refuse(new RefusedException(code, message));
    }

    public void refuse(Reply.Err error) {
        refuse(new RefusedException(error));
    }

    /** Produces the value on the leader of the open segment, which also owns the shared cursor. */
    public void onLeader(TopicMetadata partition, Supplier<CompletionStage<T>> here) {
        toLeader(partition, () -> completeWith(here.get()));
    }

    /** Likewise, for a step that ends the call itself. */
    public void toLeader(TopicMetadata partition, Runnable here) {
        toNode(partition.lastSegment().leaderNode(), lane(), here);
    }

    public void toNode(int nodeId, Lane lane, Runnable here) {
        if (nodeId == router.nodeId) {
            here.run();
            return;
        }
        Optional<NodeMetadata> node = router.metadata.view().node(nodeId);
        if (request.isForwarded() || node.isEmpty()) {
            refuse(
                    Reason.NOT_LEADER.refusal(
                            "this request must be answered by node " + nodeId + "; try again"));
            return;
        }
        Stages.onSuccess(router.peers.ask(node.get(), request.toForward(), lane), this::relay);
    }

    /**
     * Passes on another node's reply. If the topic is gone there, this node's view is outdated and
     * the name may belong to a new topic, so the request waits for a newer view.
     */
    private void relay(Reply reply) {
        if (!(reply instanceof Reply.Err err)) {
            request.answer().accept(reply);
        } else if (err.code() == ErrorCode.NO_TOPIC && hasTime()) {
            router.retryLater(request.answer().release(request), route);
        } else {
            refuse(err);
        }
    }

    /** Produces the value from one segment, unless that was removed or does not exist. */
    public void inSegment(
            TopicMetadata partition,
            int number,
            Function<StoredSegment, CompletionStage<T>> value) {
        StoredSegment segment = StoredSegment.of(partition, number);
        if (partition.isRemoved(number)) {
            Reply.Err removed = ReadErrors.removed(partition, number);
            // A node that asks for it has not seen the removal yet.
            refuse(isForwarded() ? Reason.STALE_VIEW.refusal(removed.message()).reply() : removed);
        } else if (partition.segment(number).isEmpty()) {
            refuseUnknownSegment(segment);
        } else {
            completeWith(value.apply(segment));
        }
    }

    /** The sender may have seen the segment on another node, so this one catches up first. */
    public void refuseUnknownSegment(StoredSegment segment) {
        Stages.onComplete(
                Refusals.caughtUp(router.metadata),
                current -> refuse(unknown(segment)),
                this::refuse);
    }

    private RefusedException unknown(StoredSegment segment) {
        TopicMetadata topic = segment.topic().knownIn(router.metadata.view()).orElse(null);
        if (topic == null || topic.lastSegment().number() >= segment.number()) {
            return Reason.STALE_VIEW.refusal(
                    "this node has just learned of " + segment + "; try again");
        }
        return new RefusedException(
                ErrorCode.NO_SEGMENT,
                "topic %s has only segments %d to %d, but segment %d was requested"
                        .formatted(
                                topic.name(),
                                topic.firstSegment().number(),
                                topic.lastSegment().number(),
                                segment.number()));
    }

    /** Runs another operation on the same partition, with this call's sender and deadline. */
    public <U> CompletionStage<U> nested(
            TopicMetadata partition, PeerCall<U> remote, Route.Operation<U> operation) {
        var result = new CompletableFuture<U>();
        RoutedRequest inner = request.with(remote.command(), Answer.to(result, remote.codec()));
        var innerRoute = Route.small(remote.codec(), operation);
        operation.run(partition, new Call<>(router, inner, innerRoute, remote.codec()));
        return result;
    }

    /** Routes this request anew, with a {@link #coordinatorSelector} and the same deadline. */
    public CompletionStage<T> toCoordinator(long selector) {
        var result = new CompletableFuture<T>();
        var pinned =
                new PinnedCommand(
                        request.pin().foundTopicId(), selector, fields().on(request.command()));
        router.attempt(
                new RoutedRequest(
                        pinned,
                        false,
                        request.deadlineNanos(),
                        request.requester(),
                        Answer.to(result, codec)),
                route);
        return result;
    }

    /** Returns the same call for a verb whose arguments determine the type of its value. */
    public <U> Call<U> as(ReplyCodec<U> other) {
        return new Call<>(router, request, route, other);
    }

    /** Returns the same call, with a step to run after its reply. */
    public Call<T> andThen(Runnable after) {
        return new Call<>(router, request.andThen(after), route, codec);
    }

    public RoutedRequest request() {
        return request;
    }

    /** Returns the request's optional fields, which also take those of the reply. */
    public Fields fields() {
        return request.pin().fields();
    }

    public Requester requester() {
        return request.requester();
    }

    /** See {@link Requester#chargedUser}. */
    public String chargedUser() {
        return requester().chargedUser();
    }

    public boolean isForwarded() {
        return request.isForwarded();
    }

    /** For a request about a work queue, the group id that the sender has named, or 0. */
    public long groupId() {
        return request.pin().groupId();
    }

    /** For a request to all of Kafka's group coordinators, the one that must answer, or 0. */
    public long coordinatorSelector() {
        return request.pin().groupId();
    }

    /** For a read, whether another node asks for uncommitted records too. */
    public boolean readsUncommitted() {
        return isForwarded() && request.pin().groupId() == PlacedRead.UNCOMMITTED;
    }

    public Lane lane() {
        return Lane.of(request.command());
    }

    /** A stop waits for the requests at shared cursors, so those must not wait for a leader. */
    public boolean hasTime() {
        return request.deadlineNanos() - router.clock.nanoTime() > 0
                && !(router.isStopping() && request.verb().group() == Verb.Group.SHARED_CURSOR);
    }
}
