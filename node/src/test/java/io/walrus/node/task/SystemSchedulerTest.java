package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

final class SystemSchedulerTest {
    @Test
    void timerThatFindsItsWorkersStoppedIsNotAnError() {
        ExecutorService workers = Executors.newSingleThreadExecutor();
        workers.close();
        var lines = new ListAppender<ILoggingEvent>();
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        var logger = (Logger) LoggerFactory.getLogger(SystemScheduler.class);
        logger.addAppender(lines);

        try (var scheduler = new SystemScheduler("stopping")) {
            scheduler.schedule(0, () -> workers.execute(() -> {}));
            scheduler.schedule(
                    0,
                    () -> {
                        throw new IllegalStateException("a bug");
                    });
            scheduler.delay(1).toCompletableFuture().join();
        } finally {
            logger.detachAppender(lines);
        }

        assertThat(lines.list)
                .filteredOn(line -> line.getThreadName().equals("stopping"))
                .filteredOn(line -> line.getLevel().equals(Level.ERROR))
                .map(line -> line.getThrowableProxy().getMessage())
                .containsExactly("a bug");
    }

    @Test
    void closedSchedulerDoesNotWaitForAStage() {
        var scheduler = new SystemScheduler("closed");
        scheduler.close();

        assertThat(scheduler.within(60_000, new CompletableFuture<String>(), TimeoutException::new))
                .isCompletedExceptionally();
        assertThat(
                        scheduler.within(
                                60_000,
                                CompletableFuture.completedStage("done"),
                                TimeoutException::new))
                .isCompletedWithValue("done");
    }
}
