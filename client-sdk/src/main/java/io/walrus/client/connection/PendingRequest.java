package io.walrus.client.connection;

import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Order;
import io.walrus.protocol.internal.Routing;
import java.util.Deque;

/**
 * A request between its call and its answer. The deadline is set and read on the connection's
 * context only.
 */
final class PendingRequest {

    final Command command;
    final long bytes;
    final long calledNanos;

    /** How long it may take, what it asks the server to wait not counted. */
    final long patienceMillis;

    /** Where the answer is given: the caller's context, or else that of the connection. */
    final Context caller;

    final Promise<Reply> promise;
    long deadlineNanos;

    /** The command, or the read that the connection has sent in its place. */
    Command sent;

    /** How often a node has refused it because a login had ended. */
    int loginRepeats;

    /** Whether the application has made it, so that it has a place in the order of the calls. */
    boolean isCall;

    /** Runs on the connection's context, before the caller gets the answer. */
    Runnable whenAnswered = () -> {};

    PendingRequest(
            Command command, long bytes, long calledNanos, long patienceMillis, Context caller) {
        this.command = command;
        this.sent = command;
        this.bytes = bytes;
        this.calledNanos = calledNanos;
        this.patienceMillis = patienceMillis;
        this.caller = caller;
        this.promise = Contexts.promise(caller);
    }

    boolean isRead() {
        return command.verb().effect() == Verb.Effect.NONE
                && command.verb() != Verb.AUTH
                && (isCall || command.verb() != Verb.HELLO);
    }

    /** Returns whether it is a take, or concerns taken entries outside a transaction. */
    boolean isWork() {
        return order().isTake() || order() == Order.HELD_ENTRIES;
    }

    /**
     * A take that times out on its way would hide its entries until their hold ends, or lose them.
     */
    boolean isTooLateToTake(long millisLeft) {
        return millisLeft < patienceMillis / 10 && order().removesEntries();
    }

    /** Returns whether a reader or a transaction can find out its outcome at another node. */
    boolean isResolvable() {
        return order() == Order.COMMIT || order() == Order.TRANSACTION;
    }

    private Order order() {
        return Routing.of(command.verb()).order();
    }

    boolean isUnnumberedChange() {
        return command.verb().effect() != Verb.Effect.NONE && !isNumbered();
    }

    boolean isNumbered() {
        Command plain = command.unpinned();
        return plain instanceof Command.AppendNumbered
                || (plain instanceof RecordCommand.Append records && records.segment() != 0)
                || (plain instanceof RecordCommand.Conditional append && append.segment() != 0)
                || (plain instanceof BatchCommand.Append batch && batch.segment() != 0);
    }

    /** Puts the requests in front of the unsent ones. They keep their deadlines. */
    static void putBack(Deque<PendingRequest> repeated, Deque<PendingRequest> waiting) {
        while (!repeated.isEmpty()) {
            PendingRequest request = repeated.removeLast();
            request.sent = request.command;
            waiting.addFirst(request);
        }
    }
}
