package io.walrus.client;

import io.walrus.protocol.ErrorCode;
import java.util.Set;

/** Whether a refusal says that the server does not serve a verb; nothing was changed then. */
final class UnsupportedVerb {

    static final Set<ErrorCode> CODES =
            Set.of(ErrorCode.UNSUPPORTED, ErrorCode.NO_COMMAND, ErrorCode.UNRECOGNISED);

    private UnsupportedVerb() {}

    /** Null, which is no failure, is allowed. */
    static boolean isCauseOf(Throwable failure) {
        return failure instanceof WalrusClientException refused
                && refused.errorCode().filter(CODES::contains).isPresent();
    }

    /**
     * Whether a transport has failed in a way that no node does. An application's own transport may
     * know only the verbs that an earlier client sent, and throw or answer anything to the others.
     */
    static boolean mayHaveConfusedTransport(Throwable failure) {
        return !(failure instanceof WalrusClientException known)
                || known.kind() == WalrusClientException.Kind.MALFORMED;
    }
}
