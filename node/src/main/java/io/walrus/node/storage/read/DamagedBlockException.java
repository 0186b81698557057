package io.walrus.node.storage.read;

/** A read has reached a damaged block of an object whose other blocks may be intact. */
public final class DamagedBlockException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final long endOffset;

    DamagedBlockException(long endOffset) {
        super(
                "the entries before offset " + endOffset + " of an object are damaged",
                null,
                false,
                false);
        this.endOffset = endOffset;
    }

    /** The object's offset at which the next block starts. */
    public long endOffset() {
        return endOffset;
    }
}
