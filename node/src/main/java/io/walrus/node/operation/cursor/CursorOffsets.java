package io.walrus.node.operation.cursor;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.operation.coordinator.StateMachine;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The stored state of a {@link CursorCoordinator}: the highest offset of each delegation.
 *
 * <pre>
 * record = version:u8 (delegation:i64 offset:i64)*     big-endian
 * </pre>
 *
 * <p>The first record of a segment is the snapshot, and each later one is a commit.
 */
final class CursorOffsets implements StateMachine.Replay<Map<Long, Long>> {

    private static final byte VERSION = 1;
    private static final int PAIR_BYTES = 2 * Long.BYTES;

    private final Map<Long, Long> offsets = new HashMap<>();
    private boolean hasSnapshot;

    static Buffer encode(Map<Long, Long> offsets) {
        Buffer record = Buffer.buffer(1 + PAIR_BYTES * offsets.size()).appendByte(VERSION);
        offsets.forEach((delegation, offset) -> record.appendLong(delegation).appendLong(offset));
        return record;
    }

    @Override
    public void add(Buffer record) {
        if (record.length() % PAIR_BYTES != 1 || record.getByte(0) != VERSION) {
            throw new IllegalArgumentException(
                    "expected cursor offsets in format %d, got another record of %d bytes; run the release that wrote it"
                            .formatted(VERSION, record.length()));
        }
        for (int at = 1; at < record.length(); at += PAIR_BYTES) {
            offsets.merge(record.getLong(at), record.getLong(at + Long.BYTES), Math::max);
        }
        hasSnapshot = true;
    }

    @Override
    public Optional<Map<Long, Long>> state() {
        return hasSnapshot ? Optional.of(offsets) : Optional.empty();
    }
}
