package io.walrus.protocol;

/**
 * Thrown when a reply does not match its request. The client and the server are out of step, so the
 * connection can no longer be used.
 */
public final class MalformedReplyException extends RuntimeException {

    private static final long serialVersionUID = 1;

    MalformedReplyException(Verb verb, String expected, String came) {
        super(
                "the reply to "
                        + verb
                        + " should be "
                        + expected
                        + " or ERR <code> <message>, got "
                        + came
                        + "; is this the client port of a compatible Walrus node?");
    }
}
