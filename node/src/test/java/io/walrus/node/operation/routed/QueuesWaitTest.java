package io.walrus.node.operation.routed;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.operation.plane.WorkQueues;
import io.walrus.node.routing.OneRouter;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Requester;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One request waits in several queues. */
final class QueuesWaitTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Such an attempt may be waiting for the memory that the request's own reply has taken. */
    @Test
    void attemptThatNeverEndsDoesNotHoldUpTheReply(@TempDir Path dir) {
        try (var node = new OneRouter(dir, 30_000, System::nanoTime)) {
            node.startWith("jobs", 1);
            var topic = StoredTopic.of(node.metadata.view().topic("jobs").orElseThrow());
            var stuck = new StuckSource(new WorkQueue(topic, "a", 0), new CompletableFuture<>());
            var other = new StuckSource(new WorkQueue(topic, "b", 0), new CompletableFuture<>());
            WorkQueues.Wait wait = node.dataPlane.queues().newWait(Requester.IMPATIENT);

            CompletionStage<?> reply = wait.start(List.of(stuck, other), 2, 60_000);
            assertThat(stuck.asked()).succeedsWithin(TIMEOUT);
            wait.end();

            assertThat(reply).succeedsWithin(TIMEOUT);
        }
    }

    private record StuckSource(WorkQueue queue, CompletableFuture<Boolean> asked)
            implements WorkQueues.Source {

        @Override
        public CompletionStage<List<Buffer>> attempt() {
            asked.complete(true);
            return new CompletableFuture<>();
        }

        @Override
        public void onRefused(RefusedException refusal) {
            asked.completeExceptionally(refusal);
        }
    }
}
