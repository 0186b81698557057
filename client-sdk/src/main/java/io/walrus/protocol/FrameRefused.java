package io.walrus.protocol;

/**
 * A frame with an invalid length, which was refused before any memory was allocated for it. The
 * connection must be closed.
 */
public record FrameRefused(ErrorCode code, String message, long lengthBytes) implements Refusal {

    /** The letters, read as a length. */
    private static final long HTTP = 0x50545448;

    static FrameRefused of(long lengthBytes, int frameBytesMax) {
        if (lengthBytes == 0) {
            return new FrameRefused(
                    ErrorCode.EMPTY_FRAME,
                    "a frame body must be 1 to "
                            + frameBytesMax
                            + " bytes, got length 0; the connection is closed",
                    lengthBytes);
        }
        return new FrameRefused(
                ErrorCode.TOO_LARGE,
                "a frame body must be 1 to "
                        + frameBytesMax
                        + " bytes, got length "
                        + lengthBytes
                        + "; send smaller entries or raise the limit; the connection is closed",
                lengthBytes);
    }

    /**
     * Returns the error message for a client that read this invalid length where it expected a
     * reply.
     */
    public static String insteadOfReply(long lengthBytes) {
        return lengthBytes == HTTP
                ? "the server replied with HTTP; connect to the node's client port instead"
                : "the server announced a reply of "
                        + lengthBytes
                        + " bytes; is this the client port of a node?";
    }

    @Override
    public boolean closesConnection() {
        return true;
    }
}
