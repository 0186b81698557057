package io.walrus.testing;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Prints all stacks and ends the JVM if no test starts or finishes for {@code walrus.hangMinutes}.
 * JUnit's own timeouts only interrupt a test, which does not end a deadlock. JUnit finds this
 * listener by its service file.
 */
public final class HangWatch implements TestExecutionListener {

    private final Optional<Duration> limit;
    private final Consumer<String> whenHung;
    private CompletableFuture<Boolean> isHung = new CompletableFuture<>();

    public HangWatch() {
        this(
                Optional.ofNullable(Long.getLong("walrus.hangMinutes")).map(Duration::ofMinutes),
                HangWatch::exit);
    }

    HangWatch(Optional<Duration> limit, Consumer<String> whenHung) {
        this.limit = limit;
        this.whenHung = whenHung;
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        watch(Optional.of(test.getUniqueId()));
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        watch(test.getParentId());
    }

    private synchronized void watch(Optional<String> running) {
        isHung.cancel(false);
        if (limit.isPresent() && running.isPresent()) {
            isHung = new CompletableFuture<>();
            var _ =
                    isHung.completeOnTimeout(true, limit.get().toMillis(), TimeUnit.MILLISECONDS)
                            .thenRun(() -> whenHung.accept(report(running.get())));
        }
    }

    private static String report(String test) {
        var report = new StringBuilder();
        for (var thread : Thread.getAllStackTraces().entrySet()) {
            report.append(thread.getKey().getName()).append('\n');
            for (StackTraceElement frame : thread.getValue()) {
                report.append("\tat ").append(frame).append('\n');
            }
        }
        return report + "This test did not finish within walrus.hangMinutes: " + test;
    }

    private static void exit(String report) {
        System.err.println(report);
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
        // Surefire forwards the output from another thread, and a shutdown hook could hang too.
        CompletableFuture.delayedExecutor(2, TimeUnit.SECONDS, Runnable::run)
                .execute(() -> Runtime.getRuntime().halt(1));
    }
}
