package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;

/** Classifies the failure of an append: whether to try again, and how. Pure. */
final class AppendFailures {

    private AppendFailures() {}

    /** The failure that an answer is; not for answers that are as expected. */
    static WalrusClientException of(Command command, AsyncResult<Reply> answer) {
        if (answer.failed()) {
            return answer.cause() instanceof WalrusClientException known
                    ? known
                    : WalrusClientException.sent(
                            Kind.MALFORMED, command, answer.cause().toString(), answer.cause());
        }
        return answer.result() instanceof Reply.Err err
                ? WalrusClientException.refused(command, err)
                : WalrusClientException.sent(
                        Kind.MALFORMED, command, "unexpected reply " + answer.result(), null);
    }

    /**
     * Whether another try would fail too.
     *
     * @param givesUpConnecting whether an address that cannot be reached is such a failure
     */
    static boolean isPermanent(WalrusClientException failure, boolean givesUpConnecting) {
        return switch (failure.kind()) {
            case CONNECTION_LOST, TIMED_OUT, OVERLOADED -> false;
            case CANNOT_CONNECT -> givesUpConnecting;
            case REFUSED ->
                    switch (failure.errorCode().orElseThrow()) {
                        case NO_LEADER,
                                STOPPING,
                                TIMED_OUT,
                                BUSY,
                                UNKNOWN,
                                INTERNAL,
                                OUT_OF_ORDER ->
                                false;
                        case UNAUTHORIZED -> !WalrusClientException.isInterruptedLogin(failure);
                        default -> true;
                    };
            default -> true;
        };
    }

    /**
     * Whether the log refused it. It may still store later ones, once the disk has free space
     * again.
     */
    static boolean isStorageFailure(WalrusClientException failure) {
        return WalrusClientException.hasCode(failure, ErrorCode.STORAGE_FULL)
                || WalrusClientException.hasCode(failure, ErrorCode.STORAGE_FAILED);
    }

    /** Returns whether its connection ended or timed out before a reply arrived. */
    static boolean isUnanswered(WalrusClientException failure) {
        return failure.kind() == Kind.CONNECTION_LOST || failure.kind() == Kind.TIMED_OUT;
    }

    /** Whether the asked node does not know the segment yet. */
    static boolean isBehind(WalrusClientException failure) {
        return WalrusClientException.hasCode(failure, ErrorCode.NO_SEGMENT);
    }

    /** Whether the server does not know the verb. */
    static boolean isVerbMissing(WalrusClientException failure) {
        return WalrusClientException.hasCode(failure, ErrorCode.UNSUPPORTED)
                || WalrusClientException.hasCode(failure, ErrorCode.NO_COMMAND);
    }
}
