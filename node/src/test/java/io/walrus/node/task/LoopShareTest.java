package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class LoopShareTest {
    private final Queue<Runnable> afterReads = new ArrayDeque<>();
    private final List<Integer> done = new ArrayList<>();
    private long nanos;
    private final LoopShare share = new LoopShare(() -> nanos, afterReads::add);

    private void submit(int id, long costNanos) {
        share.execute(
                () -> {
                    nanos += costNanos;
                    done.add(id);
                });
    }

    @Test
    void tasksBeyondATurnWaitInOrderForTheNextPoll() {
        for (int id = 1; id <= 5; id++) {
            submit(id, LoopShare.TURN_NANOS / 2);
        }
        assertThat(done).containsExactly(1, 2);
        assertThat(afterReads).hasSize(1);

        afterReads.remove().run();
        assertThat(done).containsExactly(1, 2, 3, 4);

        afterReads.remove().run();
        assertThat(done).containsExactly(1, 2, 3, 4, 5);
        assertThat(afterReads).isEmpty();
    }

    @Test
    void timeBetweenTasksDoesNotCount() {
        submit(1, 1);
        nanos += 10 * LoopShare.TURN_NANOS;
        submit(2, 1);

        assertThat(done).containsExactly(1, 2);
    }

    @Test
    void failingTaskDoesNotStrandTheOthers() {
        Runnable failing =
                () -> {
                    submit(1, 1);
                    throw new IllegalStateException();
                };

        assertThatIllegalStateException().isThrownBy(() -> share.execute(failing));
        afterReads.remove().run();

        assertThat(done).containsExactly(1);
    }
}
