package io.walrus.node.operation.coordinator;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.SegmentId;
import io.walrus.node.routing.AppendListener;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendCondition;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.task.Race;
import io.walrus.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** The races of {@link StateLog} that {@code RacesTest} checks. */
public final class StateLogRaces {

    private static final StoredSegment SEGMENT = new StoredSegment(new StoredTopic("state", 1), 1);
    private static final long BASE = 40;
    private static final AppendResult STORED = new AppendResult.Stored(SEGMENT.id(), 0);
    private static final AppendResult FAILED =
            new AppendResult.Failed(ErrorCode.STORAGE_FULL, "the disk is full");

    private StateLogRaces() {}

    static final class AddWhileWriteFails extends Race {
        private final Node node = new Node();

        AddWhileWriteFails() {
            node.store(0);
        }

        @Override
        protected void first() {
            node.answer(FAILED);
        }

        @Override
        protected void second() {
            node.store(1);
        }

        @Override
        protected void verify() {
            expect(node.written.equals(List.of(0)), "nothing is written after the failure");
            expect(node.refused.get() == 2, "both records are refused");
        }
    }

    static final class AddWhileWriteSucceeds extends Race {
        private final Node node = new Node();

        AddWhileWriteSucceeds() {
            node.store(0);
        }

        @Override
        protected void first() {
            node.answer(STORED);
        }

        @Override
        protected void second() {
            node.store(1);
        }

        @Override
        protected void verify() {
            expect(node.written.equals(List.of(0, 1)), "the second write starts");
            expect(node.stored.get() == 1, "the second record waits for its own write");
        }
    }

    static final class OverlappingWriteWhileEarlierFails extends Race {
        private final Node node = new Node();

        OverlappingWriteWhileEarlierFails() {
            node.store(0);
            node.answer(STORED);
            node.store(1);
        }

        @Override
        protected void first() {
            node.answer(FAILED);
        }

        @Override
        protected void second() {
            node.store(2);
        }

        @Override
        protected void verify() {
            for (Node.Write write : List.copyOf(node.inFlight)) {
                expect(write.at() == BASE + 2, "a further write needs the failed one");
                node.answer(STORED);
            }
            expect(node.refused.get() == 2, "both records are refused");
        }
    }

    static final class OfferWhileAdding extends Race {
        private final Node node = new Node();

        OfferWhileAdding() {
            node.store(0);
            node.answer(STORED);
        }

        @Override
        protected void first() {
            node.log.offer(node.records.get(1));
        }

        @Override
        protected void second() {
            node.store(2);
        }

        @Override
        protected void verify() {
            int before = node.written.size();
            node.store(3);
            if (node.written.size() > before) {
                Node.Write last = node.inFlight.get(node.inFlight.size() - 1);
                expect(last.at() == BASE + before, "the condition counts every record");
            }
            expect(!node.written.equals(List.of(0, 2, 1)), "an offer is not written late");
        }
    }

    static final class TwoAdd extends Race {
        private final Node node = new Node();

        @Override
        protected void first() {
            node.store(0);
        }

        @Override
        protected void second() {
            node.store(1);
        }

        @Override
        protected void verify() {
            expect(node.inFlight.size() == 1, "one write is in flight");
            while (!node.inFlight.isEmpty()) {
                node.answer(STORED);
            }
            expect(
                    node.written.equals(List.of(0, 1)) || node.written.equals(List.of(1, 0)),
                    "each record is written once");
            expect(node.stored.get() == 2, "both records are confirmed");
        }
    }

    /** Keeps each write in flight until the scenario answers it. */
    private static final class Node implements CoordinatorNode {

        private record Write(int count, long at, AppendListener listener) {}

        final List<Integer> written = new ArrayList<>();
        final List<Write> inFlight = new ArrayList<>();
        final AtomicInteger stored = new AtomicInteger();
        final AtomicInteger refused = new AtomicInteger();
        private final List<Buffer> records =
                IntStream.range(0, 4).mapToObj(i -> Buffer.buffer(new byte[] {(byte) i})).toList();
        private final StateLog log =
                new StateLog(this, SEGMENT, () -> OptionalLong.of(BASE), "the group", () -> {});

        void store(int record) {
            log.add(records.get(record))
                    .whenComplete(
                            (done, failure) ->
                                    (failure == null ? stored : refused).incrementAndGet());
            log.flush();
        }

        void answer(AppendResult result) {
            Write oldest;
            synchronized (this) {
                oldest = inFlight.remove(0);
            }
            oldest.listener().settled(oldest.count(), result);
        }

        @Override
        public synchronized void append(
                String topic, AppendRequest request, AppendListener listener) {
            request.payloads().forEach(entry -> written.add((int) entry.get(entry.position())));
            AppendCondition condition = request.condition();
            inFlight.add(
                    new Write(
                            request.count(),
                            condition == null ? -1 : condition.offset(),
                            listener));
        }

        @Override
        public CompletionStage<ReadBatch> payloads(
                StoredSegment segment, long offset, int entriesMax, int bytesMax) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<Void> sync() {
            return CompletableFuture.completedStage(null);
        }

        @Override
        public CompletionStage<Void> awaitClockCheck() {
            return CompletableFuture.completedStage(null);
        }

        @Override
        public CompletionStage<Void> rollOver(SegmentId segment) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean leads(StoredSegment segment) {
            return true;
        }
    }
}
