package io.walrus.node.storage.engine;

/**
 * This node's copy of a segment is not in the state that a request needs, for example because it
 * was fenced. Nothing was done, and the request may succeed later or on another node.
 */
public final class SegmentStateException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    public SegmentStateException(String message) {
        super(message);
    }
}
