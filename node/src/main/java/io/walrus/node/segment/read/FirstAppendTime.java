package io.walrus.node.segment.read;

import io.walrus.node.storage.read.RecordSink;
import java.nio.ByteBuffer;
import java.util.OptionalLong;

/** A sink that keeps only the time at which the first entry of a read was appended. */
public final class FirstAppendTime implements RecordSink {

    private final Isolation isolation;
    private OptionalLong millis = OptionalLong.empty();

    public FirstAppendTime(Isolation isolation) {
        this.isolation = isolation;
    }

    @Override
    public Isolation isolation() {
        return isolation;
    }

    /** The time in milliseconds since 1970; empty if the read has found no entry. */
    public OptionalLong millis() {
        return millis;
    }

    @Override
    public boolean offer(long offset, long appendedMillis, ByteBuffer stored) {
        millis = OptionalLong.of(appendedMillis);
        return true;
    }

    @Override
    public int entriesMax() {
        return 1;
    }

    @Override
    public int bytesWanted() {
        return 1;
    }
}
