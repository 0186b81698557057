package io.walrus.node.routing;

import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.Requester;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.Order;
import io.walrus.protocol.internal.Routing;
import java.util.function.Consumer;

/**
 * A request other than an append.
 *
 * @param command the request without its prefixes
 * @param pin what its prefixes say
 * @param isForwarded another node forwarded it: it is answered or refused at once, never forwarded
 *     again
 * @param deadlineNanos until when it may wait for a node that can answer
 * @param requester the connection that waits for the reply
 */
public record RoutedRequest(
        Command.OnTopic command,
        Pin pin,
        boolean isForwarded,
        long deadlineNanos,
        Requester requester,
        Answer answer) {

    /**
     * The topic and group that a request is for; 0 stands for whichever has that name.
     *
     * @param foundTopicId the topic that this node found under the name, and names when it forwards
     *     the request
     * @param fields are forwarded with the request, and receive those of the reply
     */
    public record Pin(long topicId, long groupId, long foundTopicId, Fields fields) {}

    /** Takes a request as it was received, with or without a prefix. */
    public RoutedRequest(
            Command.OnTopic sent,
            boolean isForwarded,
            long deadlineNanos,
            Requester requester,
            Consumer<Reply> answer) {
        this(
                (Command.OnTopic) sent.unpinned(),
                sent instanceof PinnedCommand pinned
                        ? new Pin(pinned.topicId(), pinned.groupId(), 0, Fields.of(sent))
                        : new Pin(0, 0, 0, Fields.of(sent)),
                isForwarded,
                deadlineNanos,
                requester,
                Answer.of(answer));
    }

    /** The same request after this node has found its topic. */
    public RoutedRequest forTopic(long topicId) {
        var found = new Pin(pin.topicId(), pin.groupId(), topicId, pin.fields());
        return new RoutedRequest(command, found, isForwarded, deadlineNanos, requester, answer);
    }

    /** The request as it is sent to another node, which must not apply it to a later topic. */
    Command.OnTopic toForward() {
        return new PinnedCommand(pin.foundTopicId(), pin.groupId(), pin.fields().on(command));
    }

    /** The same question in other words, with an answer of its own, that waits for no leader. */
    public RoutedRequest atOnce(Command.OnTopic other, Consumer<Reply> otherAnswer, long nowNanos) {
        return new RoutedRequest(
                other, pin, isForwarded, nowNanos, requester, Answer.of(otherAnswer));
    }

    /** The same request with another command and another receiver of its reply. */
    public RoutedRequest with(Command.OnTopic other, Consumer<Reply> otherAnswer) {
        return new RoutedRequest(
                other, pin, isForwarded, deadlineNanos, requester, Answer.of(otherAnswer));
    }

    /** The same request, with something to do behind its reply. */
    public RoutedRequest andThen(Runnable after) {
        return with(
                command,
                reply -> {
                    answer.accept(reply);
                    after.run();
                });
    }

    /**
     * The same request after a try whose outcome is unknown. If no later one gets through, it is
     * still unknown, and not refused.
     */
    RoutedRequest perhapsDone() {
        return with(
                command,
                new Answer() {
                    @Override
                    public void accept(Reply reply) {
                        if (reply instanceof Reply.Err err) {
                            refuse(new RefusedException(err));
                        } else {
                            answer.accept(reply);
                        }
                    }

                    @Override
                    public <T> void complete(ReplyCodec<T> codec, T value) {
                        answer.complete(codec, value);
                    }

                    @Override
                    public void refuse(RefusedException refusal) {
                        answer.refuse(
                                refusal.code().mayRetry()
                                        ? new RefusedException(
                                                ErrorCode.UNKNOWN,
                                                "an earlier attempt may have succeeded; "
                                                        + refusal.message())
                                        : refusal);
                    }
                });
    }

    /**
     * Whether it can be dropped because its client has disconnected. Other requests are still
     * carried out, since the client wanted their effect.
     */
    public boolean isAbandoned() {
        Order order = Routing.of(command.verb()).order();
        return (order.removesEntries() || order == Order.WAIT) && !requester.isConnected();
    }

    /**
     * Whether it waits and is retried instead of returning this error. The client itself retries
     * FIND, which therefore waits only for a download.
     */
    boolean isRetriedAfter(RefusedException err) {
        boolean isWorthIt =
                err.code() == ErrorCode.NO_LEADER
                        || err.code() == ErrorCode.UNKNOWN
                                && command.verb().effect() == Verb.Effect.REPEATABLE;
        return isWorthIt
                && !isForwarded
                && (command.verb() != Verb.FIND || err.is(Reason.DOWNLOADING));
    }

    public Verb verb() {
        return command.verb();
    }

    /** How long it may wait for entries. */
    public int waitMillis() {
        return command.waitMillis();
    }
}
