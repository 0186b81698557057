package io.walrus.node.routing;

import io.vertx.core.Future;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.cursor.SegmentHolders;
import io.walrus.node.cursor.SegmentReader;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.plane.ReplyCodec;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.wait.Waiters;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Runs requests on the node that can answer them, this one or another, and returns the replies.
 * Keeps requests that no node can answer now until their deadline. Any thread; nothing blocks.
 */
final class RequestForwarder {

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final PeerLinks peers;
    private final SegmentReader reads;
    private final LongSupplier clockNanos;
    private final Waiters waiters;
    private final Consumer<RoutedRequest> retry;

    RequestForwarder(
            LeaseHolder self,
            MetadataService metadata,
            PeerLinks peers,
            SegmentReader reads,
            Waiters waiters,
            Consumer<RoutedRequest> retry,
            LongSupplier clockNanos) {
        this.waiters = waiters;
        this.retry = retry;
        this.reads = reads;
        this.self = self;
        this.metadata = metadata;
        this.peers = peers;
        this.clockNanos = clockNanos;
    }

    /** Runs a request on the leader of the open segment, which also owns the shared cursor. */
    void toLeader(RoutedRequest request, TopicMetadata topic, Runnable here) {
        toNode(request, topic.lastSegment().leaderNode(), here);
    }

    void toNode(RoutedRequest request, int nodeId, Runnable here) {
        if (nodeId == self.nodeId()) {
            here.run();
        } else {
            forward(request, nodeId);
        }
    }

    /**
     * Runs a request on a node that holds a segment: on this one if it can, on the next one if its
     * disk fails.
     *
     * @param ifEmpty the reply for a segment that was sealed without entries; its leader may have
     *     left the cluster and is not asked
     */
    void toHolder(
            RoutedRequest request,
            TopicMetadata topic,
            int number,
            Reply ifEmpty,
            Function<StoredSegment, CompletionStage<Reply>> here) {
        Optional<SegmentMetadata> segment = topic.segment(number);
        if (topic.isRemoved(number)) {
            answerRemoved(request, topic, number);
        } else if (segment.isEmpty()) {
            answerUnknownSegment(request, StoredSegment.of(topic, number));
        } else if (segment.get().isSealedEmpty() && !segment.get().isGivenUp()) {
            request.answer().accept(ifEmpty);
        } else if (segment.get().isLost(metadata.view())) {
            request.answer()
                    .accept(SegmentReader.lost(new SegmentId(topic.name(), number), segment.get()));
        } else {
            List<Integer> holders =
                    SegmentHolders.of(metadata.view(), segment.get(), self.nodeId());
            if (!holders.isEmpty() && holders.get(0) == self.nodeId()) {
                StoredSegment held = StoredSegment.of(topic, number);
                answerFromHere(
                        request,
                        held,
                        reads.here(
                                held,
                                segment.get(),
                                () -> here.apply(held),
                                RequestForwarder::isEnd),
                        holders.subList(1, holders.size()));
            } else {
                toFirst(request, holders);
            }
        }
    }

    /** A node that asks for it has not heard of the removal yet, and will. */
    private static void answerRemoved(RoutedRequest request, TopicMetadata topic, int number) {
        Reply.Err removed = SegmentReader.removed(topic, number);
        request.answer()
                .accept(
                        request.isForwarded()
                                ? new Reply.Err(ErrorCode.NO_LEADER, removed.message())
                                : removed);
    }

    /** Whether a reply may say that a segment has nothing more. */
    private static boolean isEnd(Reply reply) {
        return reply instanceof Reply.Batch batch
                ? batch.entries().isEmpty()
                : !(reply instanceof Reply.Fetched);
    }

    /** The sender may have seen the segment on another node, so this one catches up first. */
    void answerUnknownSegment(RoutedRequest request, StoredSegment segment) {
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
                                refuseOrWait(
                                        request,
                                        isUpToDate
                                                ? new Reply.Err(
                                                        ErrorCode.NO_LEADER,
                                                        "this node has just learned of "
                                                                + segment
                                                                + "; try again")
                                                : Refusals.unreachable());
                            }
                        });
    }

    private void answerFromHere(
            RoutedRequest request,
            StoredSegment held,
            CompletionStage<Reply> outcome,
            List<Integer> others) {
        outcome.whenComplete(
                (reply, failure) -> {
                    if (failure == null) {
                        request.answer().accept(reply);
                    } else if (held.isRemovedIn(metadata.view())) {
                        metadata.view()
                                .topic(held.topic().name())
                                .ifPresent(topic -> answerRemoved(request, topic, held.number()));
                    } else if (others.isEmpty() || request.isForwarded()) {
                        refuseOrWait(request, Refusals.of(failure));
                    } else {
                        toFirst(request, others);
                    }
                });
    }

    /** The next holder is asked where a node is slow or gone, or cannot read its disk. */
    private void toFirst(RoutedRequest request, List<Integer> holders) {
        if (holders.size() == 1) {
            forward(request, holders.get(0));
            return;
        }
        Optional<NodeMetadata> node =
                holders.stream().findFirst().flatMap(first -> metadata.view().node(first));
        if (request.isForwarded() || node.isEmpty()) {
            refuseOrWait(
                    request,
                    new Reply.Err(
                            ErrorCode.NO_LEADER,
                            holders.isEmpty()
                                    ? "the segment's replicas are still agreeing on its entry count; try again"
                                    : "this request must be answered by one of the nodes "
                                            + holders
                                            + "; try again"));
            return;
        }
        peers.askBriefly(node.get(), request.toForward())
                .onSuccess(
                        reply -> {
                            if (reply instanceof Reply.Err err && isOfOneNode(err.code())) {
                                toFirst(request, holders.subList(1, holders.size()));
                            } else {
                                relay(request, reply);
                            }
                        });
    }

    private static boolean isOfOneNode(ErrorCode code) {
        return code.mayRetry() || code == ErrorCode.DAMAGED || code == ErrorCode.STORAGE_FAILED;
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

    private void forward(RoutedRequest request, int nodeId) {
        Optional<NodeMetadata> node = metadata.view().node(nodeId);
        if (request.isForwarded() || node.isEmpty()) {
            refuse(
                    request,
                    Reason.NOT_LEADER.refusal(
                            "this request must be answered by node " + nodeId + "; try again"));
            return;
        }
        peers.ask(node.get(), request.toForward()).onSuccess(reply -> relay(request, reply));
    }

    /**
     * Passes on another node's reply. If the topic is gone there, this node's view is outdated and
     * the name may belong to a new topic, so the request waits for a newer view.
     */
    private void relay(RoutedRequest request, Reply reply) {
        if (reply instanceof Reply.Err err
                && err.code() == ErrorCode.NO_TOPIC
                && hasTime(request)) {
            retryLater(ReplyMemory.release(request));
        } else {
            answer(request, reply);
        }
    }

    /** Replies with the outcome, or with the error if it failed. */
    <T> void answer(RoutedRequest request, CompletionStage<T> outcome, Function<T, Reply> wording) {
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
    <T> void complete(RoutedRequest request, ReplyCodec<T> codec, Future<T> outcome) {
        outcome.onComplete(
                value -> request.answer().complete(codec, value),
                failure -> refuse(request, failure));
    }

    void answer(RoutedRequest request, Reply reply) {
        if (reply instanceof Reply.Err err) {
            refuseOrWait(request, err);
        } else {
            request.answer().accept(reply);
        }
    }

    private void refuseOrWait(RoutedRequest request, Reply.Err err) {
        refuse(request, new RefusedException(err));
    }

    /** Refuses a request, unless it is worth retrying and has time left. */
    void refuse(RoutedRequest request, Throwable failure) {
        RefusedException refusal = Refusals.from(failure);
        if (request.isRetriedAfter(refusal.reply()) && hasTime(request)) {
            RoutedRequest unreserved = ReplyMemory.release(request);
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

    boolean hasTime(RoutedRequest request) {
        return request.deadlineNanos() - clockNanos.getAsLong() > 0;
    }
}
