package io.walrus.protocol;

/** A frame that is not a valid command, and the error reply for it. */
public sealed interface Refusal extends Request permits CommandRefused, FrameRefused {

    /** Returns the error code. */
    ErrorCode code();

    /**
     * Returns a message that says what was expected, what was found and what to do. Any input that
     * it quotes is escaped and truncated.
     */
    String message();

    /**
     * Returns true if the connection must be closed after the reply, because the frame boundaries
     * are lost.
     */
    boolean closesConnection();

    /** Returns the error reply to send. */
    default Reply.Err toReply() {
        return new Reply.Err(code(), message());
    }
}
