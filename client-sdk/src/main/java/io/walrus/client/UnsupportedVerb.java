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
}
