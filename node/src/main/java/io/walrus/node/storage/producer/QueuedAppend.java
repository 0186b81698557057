package io.walrus.node.storage.producer;

import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.task.Scheduler;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** An append in the queue of a segment's writer, with the time at which it came. */
public final class QueuedAppend {

    /**
     * Copying more would keep an event loop from its other connections. A Kafka batch of the
     * default size fits, with its headers and placeholders.
     */
    public static final int AT_ONCE_BYTES_MAX = 20 << 10;

    public final AppendRequest request;
    public final AppendPipeline pipeline;

    /** What the topic's earlier segments have of its producers. */
    public final ProducerHistory earlier;

    /** The sum of the payloads' lengths. */
    public final long bytes;

    private final Consumer<AppendOutcome> whenDone;
    private final StorageObserver observer;
    private final Scheduler clock;
    private final long queuedNanos;

    public QueuedAppend(
            AppendRequest request,
            ProducerHistory earlier,
            AppendPipeline pipeline,
            Consumer<AppendOutcome> whenDone,
            StorageObserver observer,
            Scheduler clock) {
        this.clock = clock;
        this.queuedNanos = clock.nanoTime();
        this.request = request;
        this.earlier = earlier;
        this.pipeline = pipeline;
        this.bytes = bytesOf(request.payloads());
        this.whenDone = whenDone;
        this.observer = observer;
    }

    /** Whether the log has to copy so little that an event loop may write it. */
    public boolean isSmall() {
        return request.payloads() instanceof BatchPayloads whole
                        && request.isAtomic()
                        && StoredBatch.fits(whole.batch())
                ? whole.batch().encodedBytes() + (Integer.BYTES + 1L) * whole.size()
                        <= AT_ONCE_BYTES_MAX
                : bytes <= AT_ONCE_BYTES_MAX;
    }

    public static long bytesOf(List<ByteBuffer> payloads) {
        if (payloads instanceof BatchPayloads whole) {
            return whole.batch().payloadBytes();
        }
        long bytes = 0;
        for (ByteBuffer payload : payloads) {
            bytes += payload.remaining();
        }
        return bytes;
    }

    /**
     * One append for each entry. The writer completes them in order, and the last ends this one.
     */
    public List<QueuedAppend> split() {
        var outcomes = new ArrayList<AppendOutcome>(request.count());
        Consumer<AppendOutcome> collect =
                outcome -> {
                    outcomes.add(outcome);
                    if (outcomes.size() == request.count()) {
                        whenDone.accept(new AppendOutcome.Split(outcomes));
                    }
                };
        var singles = new ArrayList<QueuedAppend>(request.count());
        for (int i = 0; i < request.count(); i++) {
            singles.add(
                    new QueuedAppend(request.only(i), earlier, pipeline, collect, observer, clock));
        }
        return singles;
    }

    /** The sender gets the outcome also when the observer throws. */
    public void complete(AppendOutcome outcome) {
        try {
            observe(outcome);
        } finally {
            whenDone.accept(outcome);
        }
    }

    private void observe(AppendOutcome outcome) {
        if (outcome instanceof AppendOutcome.Appended again && again.isRepeat()) {
            observer.repeated(again.count());
        } else if (outcome instanceof AppendOutcome.Appended appended) {
            int count = appended.count();
            observer.appended(
                    appended.segment().topic(),
                    count,
                    count == request.count()
                            ? bytes
                            : bytesOf(request.payloads().subList(0, count)),
                    clock.nanoTime() - queuedNanos);
        } else if (!(outcome instanceof AppendOutcome.WrongOffset)) {
            // Losing a race is a normal answer, which must not raise an alert.
            observer.notAppended(outcome);
        }
    }
}
