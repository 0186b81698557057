package io.walrus.wal.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class StreamLockTest {
    private static final int INCREMENTS = 200_000;

    private final StreamLock lock = new StreamLock();
    private int count;

    @Test
    void isFreeOnlyAfterTheLastUnlock() {
        lock.lock();
        assertThat(lock.tryLock()).isTrue();
        lock.unlock();
        assertThat(onNewThread(lock::tryLock).join()).isFalse();

        lock.unlock();
        assertThat(onNewThread(lock::tryLock).join()).isTrue();
        assertThat(lock.isHeldByAnotherThread()).isTrue();
        assertThat(lock.tryLock()).isFalse();
    }

    @Test
    void theLastOwnerCannotUnlockAgain() {
        lock.lock();
        lock.unlock();

        assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
    }

    @Test
    void admitsOneThreadAtATime() {
        var threads = IntStream.range(0, 4).mapToObj(i -> onNewThread(this::increment)).toList();

        int increments = threads.stream().mapToInt(CompletableFuture::join).sum();

        assertThat(count).isEqualTo(increments);
    }

    private int increment() {
        for (int i = 0; i < INCREMENTS; i++) {
            lock.lock();
            count++;
            lock.unlock();
        }
        return INCREMENTS;
    }

    private static <T> CompletableFuture<T> onNewThread(Supplier<T> work) {
        return CompletableFuture.supplyAsync(work, task -> new Thread(task).start());
    }
}
