package io.walrus.client.connection;

import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The requests that a node has refused because their connection's login has ended. They have
 * changed nothing, so the next connection repeats them, unless a later request may have overtaken
 * them. Used on the connection's context only.
 */
final class EndedLogin {
    static final String REASON = "the connection's login has ended";

    /** Stops the loop with a server that accepts each login, and then refuses the request. */
    private static final int REPEATS_MAX = 3;

    private final ReplyDelivery delivery;
    private final Deque<PendingRequest> refused = new ArrayDeque<>();

    EndedLogin(ReplyDelivery delivery) {
        this.delivery = delivery;
    }

    static boolean isShownBy(PendingRequest request, Reply reply) {
        return reply instanceof Reply.Err err
                && err.code() == ErrorCode.UNAUTHORIZED
                && needsLogin(request);
    }

    /** Sees each reply from the first refusal on, and returns whether it keeps the request. */
    boolean keeps(PendingRequest request, Reply reply) {
        if (isShownBy(request, reply) && request.loginRepeats++ < REPEATS_MAX) {
            return refused.add(request);
        }
        if (needsLogin(request)) {
            fail();
        }
        return false;
    }

    /** See {@link PendingRequest#putBack}. */
    void moveTo(Deque<PendingRequest> waiting) {
        PendingRequest.putBack(refused, waiting);
    }

    /** Leaves the retries to the callers, who know whether the order matters. */
    void fail() {
        while (!refused.isEmpty()) {
            delivery.fail(
                    refused.remove(),
                    WalrusClientException.notSent(
                            Kind.CONNECTION_LOST,
                            REASON + "; nothing was changed, so try again",
                            null));
        }
    }

    private static boolean needsLogin(PendingRequest request) {
        return request.command.verb().access() != Verb.Access.EVERYBODY;
    }
}
