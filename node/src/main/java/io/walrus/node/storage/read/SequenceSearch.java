package io.walrus.node.storage.read;

import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerSequence;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;

/** A sink that takes the entries before a numbered one, and keeps the offset of that one. */
public final class SequenceSearch implements RecordSink {
    private final ProducerSequence wanted;
    private OptionalLong found = OptionalLong.empty();

    public SequenceSearch(ProducerSequence wanted) {
        this.wanted = wanted;
    }

    /**
     * Searches from an offset to the end of a segment.
     *
     * @param read offers some entries from an offset on to this sink
     */
    public CompletionStage<OptionalLong> run(
            long from, LongFunction<CompletionStage<ReadResult>> read) {
        return read.apply(from)
                .thenCompose(
                        result ->
                                found.isPresent() || result.stop() != ReadResult.Stop.LIMIT
                                        ? CompletableFuture.completedStage(found)
                                        : run(result.next().offset(), read));
    }

    @Override
    public Isolation isolation() {
        return Isolation.STORED;
    }

    @Override
    public boolean offer(long offset, long appendedMillis, ByteBuffer stored) {
        ProducerSequence mark = EntryHeader.markOf(offset, stored);
        if (mark.producer() == wanted.producer() && mark.sequence() == wanted.sequence()) {
            found = OptionalLong.of(offset);
        }
        return found.isEmpty();
    }

    @Override
    public int bytesWanted() {
        return Integer.MAX_VALUE;
    }
}
