package io.walrus.client;

import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;

/**
 * The refusal of a {@linkplain WalrusClient#appendIfAt conditional append} whose partition does not
 * end at the expected offset, or {@linkplain WalrusClient#appendIfUnchanged whose key} may have
 * changed since that offset. The records were not stored.
 */
public final class OffsetConflictException extends WalrusClientException {

    private static final long serialVersionUID = 1;

    private final long expectedOffset;
    private final long actualOffset;

    OffsetConflictException(Reply.Err err, long expectedOffset, long actualOffset) {
        super(Kind.REFUSED, err.code(), false, false, err.code() + " " + err.message(), null);
        this.expectedOffset = expectedOffset;
        this.actualOffset = actualOffset;
    }

    private OffsetConflictException(OffsetConflictException original) {
        super(original);
        this.expectedOffset = original.expectedOffset;
        this.actualOffset = original.actualOffset;
    }

    /** Returns a conflict that the client has found itself. */
    static OffsetConflictException of(String why, long expectedOffset, long end) {
        return new OffsetConflictException(
                new Reply.Err(ErrorCode.WRONG_OFFSET, ErrorToken.END.mark(end, why)),
                expectedOffset,
                end);
    }

    @Override
    WalrusClientException withCallersStack() {
        return new OffsetConflictException(this);
    }

    /** Returns the offset that the caller passed. */
    public long expectedOffset() {
        return expectedOffset;
    }

    /** Returns the topic offset at which the partition ended when it refused the append. */
    public long actualOffset() {
        return actualOffset;
    }

    boolean hasTopicGrown() {
        return ErrorToken.GROWN.isIn(refusalText(this, ErrorCode.WRONG_OFFSET));
    }
}
