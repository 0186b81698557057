package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Parses the bytes that a server reads from a socket into requests.
 *
 * <p>A parser must be used by one connection and one thread. Payloads are slices of the buffers
 * that were read.
 */
public final class RequestParser implements FrameHandler {

    private final FrameParser frames;
    private final CommandParser commands = new CommandParser();
    private List<Request> batch = List.of();

    /**
     * Creates a parser that refuses frames whose body exceeds the given number of bytes. See {@link
     * FrameParser#ofRequests}.
     */
    public RequestParser(int frameBytesMax) {
        this.frames = FrameParser.ofRequests(frameBytesMax);
    }

    /**
     * Parses the next bytes of the stream, and returns the requests that they complete, in order.
     * The list may be empty. A {@link FrameRefused} is always the last request: send its reply and
     * close the connection, because the parser ignores all further input.
     */
    public List<Request> parse(Buffer read) {
        batch = new ArrayList<>();
        frames.parse(read, this);
        List<Request> complete = batch;
        batch = List.of();
        return complete;
    }

    /**
     * Returns the number of buffered bytes of an incomplete request. If it stays above 0 for a long
     * time, the client has stalled.
     */
    public int pendingBytes() {
        return frames.pendingBytes();
    }

    /**
     * Returns the total size of the incomplete request in bytes, as far as it is known, or 0 if
     * there is none.
     */
    public int pendingFrameBytes() {
        return frames.pendingFrameBytes();
    }

    /** Shrinks the buffer of the incomplete request to {@link #pendingBytes}. */
    public void trim() {
        frames.trim();
    }

    /** Discards the incomplete request. The parser ignores all further input. */
    public void discard() {
        frames.discard();
    }

    /**
     * Raises the frame limit, for a peer that has identified itself. The limit is never lowered.
     */
    public void raiseLimit(int frameBytesMax) {
        frames.raiseLimit(frameBytesMax);
    }

    /**
     * Lets the requests of imports and restores carry a record of this size, even if that is above
     * the frame limit. Other requests of that size are refused.
     */
    public void admitCopies(int recordBytesMax) {
        frames.admitRecords(recordBytesMax);
    }

    @Override
    public void onFrame(Buffer bytes, int start, int end) {
        Request request = commands.parse(bytes, start, end);
        int limit = frames.frameBytesMax();
        if (end - start > limit + FrameParser.MARGIN_BYTES
                && request instanceof Command command
                && !CommandWriter.isCopy(command)) {
            request =
                    new CommandRefused(
                            ErrorCode.TOO_LARGE,
                            "only an import or a restore may exceed %d bytes, got %s with %d; send smaller entries or raise the limit"
                                    .formatted(limit, command.verb(), end - start));
        }
        batch.add(request);
    }

    @Override
    public void onRefused(FrameRefused refused) {
        batch.add(refused);
    }
}
