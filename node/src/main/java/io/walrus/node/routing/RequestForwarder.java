package io.walrus.node.routing;

import io.vertx.core.Future;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.operation.read.ReadErrors;
import io.walrus.node.operation.wait.Waiters;
import io.walrus.node.plane.ReplyCodec;
import io.walrus.node.routing.peer.Lane;
import io.walrus.node.routing.peer.PeerLinks;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Runs requests on the node that can answer them, this one or another, and returns the replies.
 * Keeps requests that no node can answer now until their deadline. Any thread; nothing blocks.
 */
public final class RequestForwarder {

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final PeerLinks peers;

    private final LongSupplier clockNanos;
    private final Waiters waiters;
    private final Consumer<RoutedRequest> retry;

    public RequestForwarder(
            LeaseHolder self,
            MetadataService metadata,
            PeerLinks peers,
            Waiters waiters,
            Consumer<RoutedRequest> retry,
            LongSupplier clockNanos) {
        this.waiters = waiters;
        this.retry = retry;

        this.self = self;
        this.metadata = metadata;
        this.peers = peers;
        this.clockNanos = clockNanos;
    }

    /** Runs a request on the leader of the open segment, which also owns the shared cursor. */
    public void toLeader(RoutedRequest request, TopicMetadata topic, Runnable here) {
        toNode(request, topic.lastSegment().leaderNode(), here);
    }

    public void toNode(RoutedRequest request, int nodeId, Runnable here) {
        toNode(request, nodeId, Lane.of(request.command()), here);
    }

    /** Likewise, where the verb does not determine the lane. */
    public void toNode(RoutedRequest request, int nodeId, Lane lane, Runnable here) {
        if (nodeId == self.nodeId()) {
            here.run();
        } else {
            forward(request, nodeId, lane);
        }
    }

    /** Answers a request about one segment, unless that was removed or does not exist. */
    public void inSegment(
            RoutedRequest request,
            TopicMetadata topic,
            int number,
            Function<StoredSegment, CompletionStage<Reply>> reply) {
        StoredSegment segment = StoredSegment.of(topic, number);
        if (topic.isRemoved(number)) {
            answerRemoved(request, topic, number);
        } else if (topic.segment(number).isEmpty()) {
            answerUnknownSegment(request, segment);
        } else {
            answer(request, reply.apply(segment), Function.identity());
        }
    }

    /** A node that asks for it has not heard of the removal yet, and will. */
    private static void answerRemoved(RoutedRequest request, TopicMetadata topic, int number) {
        Reply.Err removed = ReadErrors.removed(topic, number);
        request.answer()
                .accept(
                        request.isForwarded()
                                ? Reason.STALE_VIEW.refusal(removed.message()).reply()
                                : removed);
    }

    /** The sender may have seen the segment on another node, so this one catches up first. */
    public void answerUnknownSegment(RoutedRequest request, StoredSegment segment) {
        metadata.catchUp()
                .thenAccept(
                        isUpToDate -> {
                            Optional<TopicMetadata> topic =
                                    segment.topic().knownIn(metadata.view());
                            if (isUpToDate
                                    && topic.filter(
                                                    known ->
                                                            known.lastSegment().number()
                                                                    < segment.number())
                                            .isPresent()) {
                                request.answer().accept(noSegment(topic.get(), segment.number()));
                            } else {
                                refuse(
                                        request,
                                        isUpToDate
                                                ? Reason.STALE_VIEW.refusal(
                                                        "this node has just learned of "
                                                                + segment
                                                                + "; try again")
                                                : Refusals.noQuorum());
                            }
                        });
    }

    private static Reply noSegment(TopicMetadata topic, int number) {
        return new Reply.Err(
                ErrorCode.NO_SEGMENT,
                "topic %s has only segments %d to %d, but segment %d was requested"
                        .formatted(
                                topic.name(),
                                topic.firstSegment().number(),
                                topic.lastSegment().number(),
                                number));
    }

    private void forward(RoutedRequest request, int nodeId, Lane lane) {
        Optional<NodeMetadata> node = metadata.view().node(nodeId);
        if (request.isForwarded() || node.isEmpty()) {
            refuse(
                    request,
                    Reason.NOT_LEADER.refusal(
                            "this request must be answered by node " + nodeId + "; try again"));
            return;
        }
        Future.fromCompletionStage(peers.ask(node.get(), request.toForward(), lane))
                .onSuccess(reply -> relay(request, reply));
    }

    /**
     * Passes on another node's reply. If the topic is gone there, this node's view is outdated and
     * the name may belong to a new topic, so the request waits for a newer view.
     */
    private void relay(RoutedRequest request, Reply reply) {
        if (reply instanceof Reply.Err err
                && err.code() == ErrorCode.NO_TOPIC
                && hasTime(request)) {
            retryLater(request.answer().release(request));
        } else {
            answer(request, reply);
        }
    }

    /** Replies with the outcome, or with the error if it failed. */
    public <T> void answer(
            RoutedRequest request, CompletionStage<T> outcome, Function<T, Reply> wording) {
        outcome.thenApply(wording)
                .whenComplete(
                        (reply, failure) -> {
                            if (failure == null) {
                                request.answer().accept(reply);
                            } else {
                                refuse(request, failure);
                            }
                        });
    }

    /** Answers with a value that this node produces, or with the refusal if that fails. */
    public <T> void complete(RoutedRequest request, ReplyCodec<T> codec, Future<T> outcome) {
        outcome.onComplete(
                value -> request.answer().complete(codec, value),
                failure -> refuse(request, failure));
    }

    public void answer(RoutedRequest request, Reply reply) {
        if (reply instanceof Reply.Err err) {
            refuse(request, new RefusedException(err));
        } else {
            request.answer().accept(reply);
        }
    }

    /** Refuses a request, unless it is worth retrying and has time left. */
    public void refuse(RoutedRequest request, Throwable failure) {
        RefusedException refusal = Refusals.from(failure);
        if (request.isRetriedAfter(refusal.reply()) && hasTime(request)) {
            RoutedRequest unreserved = request.answer().release(request);
            retryLater(refusal.code().mayHaveHappened() ? unreserved.perhapsDone() : unreserved);
        } else {
            request.answer().refuse(refusal);
        }
    }

    /** A group's requests wait for its coordinator, which leads the topic of the group's state. */
    private void retryLater(RoutedRequest request) {
        String awaited =
                request.command() instanceof GroupCommand command
                        ? new GroupTopic(request.pin().foundTopicId(), command.group()).name()
                        : request.command().topic();
        waiters.retry(awaited, () -> retry.accept(request));
    }

    public boolean hasTime(RoutedRequest request) {
        return request.deadlineNanos() - clockNanos.getAsLong() > 0;
    }
}
