package io.walrus.node.storage.write;

import io.walrus.node.task.Race;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The races of {@link DurableQuorum} that {@code RacesTest} checks. */
public final class DurableQuorumRaces {

    private DurableQuorumRaces() {}

    static final class WaitWhileReplicasConfirm extends Race {
        private final TwoWrites writes = new TwoWrites();

        @Override
        protected void first() {
            writes.quorum.ownDurable(2);
            writes.await();
        }

        @Override
        protected void second() {
            writes.quorum.durable(2, 1);
        }

        @Override
        protected void verify() {
            expect(writes.quorum.committed() == 1, "only what a majority has is committed");
            expect(writes.isAcknowledged(0), "the first write is acknowledged");
            expect(!writes.get(1).isDone(), "the second write still waits");
        }
    }

    static final class WaitWhileSealed extends Race {
        private final TwoWrites writes = new TwoWrites();

        @Override
        protected void first() {
            writes.await();
        }

        @Override
        protected void second() {
            writes.quorum.sealedAt(1);
        }

        @Override
        protected void verify() {
            expect(writes.isAcknowledged(0), "the write within the seal is acknowledged");
            expect(writes.get(1).isCompletedExceptionally(), "the write after the seal fails");
        }
    }

    static final class WaitWhileAbandoned extends Race {
        private final TwoWrites writes = new TwoWrites();

        @Override
        protected void first() {
            writes.await();
        }

        @Override
        protected void second() {
            writes.quorum.abandon();
        }

        @Override
        protected void verify() {
            expect(writes.get(0).isCompletedExceptionally(), "the first write fails");
            expect(writes.get(1).isCompletedExceptionally(), "the second write fails");
        }
    }

    private static final class TwoWrites {

        final DurableQuorum quorum = DurableQuorum.of(1, List.of(1, 2, 3), 2);
        private final List<CompletionStage<Void>> outcomes = new ArrayList<>();

        void await() {
            outcomes.add(quorum.reached(1));
            outcomes.add(quorum.reached(2));
        }

        CompletableFuture<Void> get(int index) {
            return outcomes.get(index).toCompletableFuture();
        }

        boolean isAcknowledged(int index) {
            return get(index).isDone() && !get(index).isCompletedExceptionally();
        }
    }
}
