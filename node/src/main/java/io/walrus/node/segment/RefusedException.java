package io.walrus.node.segment;

import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import org.jspecify.annotations.Nullable;

/**
 * A request was refused. The code says whether it may be retried and whether it may have happened.
 * Where the code stands for several outcomes, {@link #is} tells them apart. The message is only for
 * people.
 */
public class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Reply.Err reply;
    private final @Nullable Reason reason;

    public RefusedException(Reason reason, String message) {
        this(new Reply.Err(reason.code(), message), reason);
    }

    /** For a code that has only one meaning. */
    public RefusedException(ErrorCode code, String message) {
        this(new Reply.Err(code, message));
    }

    /** For an error that has arrived as a reply. */
    public RefusedException(Reply.Err reply) {
        this(reply, Refusals.reasonOf(reply));
    }

    private RefusedException(Reply.Err reply, @Nullable Reason reason) {
        super(reply.message(), null, false, false);
        this.reply = reply;
        this.reason = reason;
    }

    public boolean is(Reason expected) {
        return reason == expected;
    }

    public ErrorCode code() {
        return reply.code();
    }

    public String message() {
        return reply.message();
    }

    /** Returns the same refusal in other words. */
    public RefusedException withMessage(String message) {
        return new RefusedException(new Reply.Err(code(), message), reason);
    }

    /** Returns the same refusal as that of another node, which its message then names. */
    public RefusedException ofNode(int node) {
        return withMessage(ErrorToken.withContext("node " + node + " answered: ", message()));
    }

    /** Returns the error as clients and other nodes receive it. */
    public Reply.Err reply() {
        return reply;
    }
}
