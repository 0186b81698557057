package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class LoopShareTest {
    private final Queue<Runnable> afterReads = new ArrayDeque<>();
    private long nanos;
    private int resumptions;
    private final LoopShare share =
            new LoopShare(() -> nanos, afterReads::add, () -> resumptions++);

    @Test
    void shortRequestsAddUpToTheEndOfATurn() {
        share.run(() -> nanos += LoopShare.TURN_NANOS / 2);
        assertThat(share.hasTurn()).isTrue();
        share.run(() -> nanos += LoopShare.TURN_NANOS / 2);
        assertThat(share.hasTurn()).isFalse();
        assertThat(resumptions).isZero();

        afterReads.remove().run();

        assertThat(share.hasTurn()).isTrue();
        assertThat(resumptions).isOne();
    }

    @Test
    void timeBetweenRequestsDoesNotCount() {
        share.run(() -> nanos++);
        nanos += 10 * LoopShare.TURN_NANOS;
        share.run(() -> nanos++);

        assertThat(afterReads).isEmpty();
    }

    @Test
    void nestedRequestsAskForOneTurn() {
        share.run(() -> share.run(() -> nanos += LoopShare.TURN_NANOS));

        assertThat(afterReads).hasSize(1);
    }
}
