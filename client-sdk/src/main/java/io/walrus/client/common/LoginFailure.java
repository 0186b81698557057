package io.walrus.client.common;

import io.walrus.protocol.Reply;
import org.jspecify.annotations.Nullable;

/** The client has no token, or the server has refused it. */
public final class LoginFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The server's final refusal, or null if another attempt may succeed. */
    private final transient Reply.@Nullable Err refusal;

    public LoginFailure(String message, Reply.@Nullable Err refusal) {
        super(message, null, false, false);
        this.refusal = refusal;
    }

    public static Reply.@Nullable Err refusalIn(@Nullable Throwable failure) {
        return failure instanceof LoginFailure login ? login.refusal : null;
    }
}
