package io.walrus.testing;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.walrus.testing.TestSummary.Kind;
import io.walrus.testing.TestSummary.Row;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends each result to the file in the property {@code walrus.results}, for {@link TestSummary}.
 * All test JVMs of a build share that file. JUnit finds this listener by its service file.
 *
 * <p>Surefire's own reports are not enough: a class that gives up before its first test appears
 * there with no tests and no skips.
 */
public final class ResultRecorder implements TestExecutionListener {

    private final Optional<Path> file;
    private final Map<TestIdentifier, Long> classStartNanos = new ConcurrentHashMap<>();

    public ResultRecorder() {
        this(Optional.ofNullable(System.getProperty("walrus.results")).map(Path::of));
    }

    ResultRecorder(Optional<Path> file) {
        this.file = file;
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.getSource().orElse(null) instanceof ClassSource) {
            classStartNanos.put(test, System.nanoTime());
        }
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        append(Kind.SKIPPED, test, reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        String reason = result.getThrowable().map(Throwable::getMessage).orElse("no reason given");
        switch (result.getStatus()) {
            case ABORTED -> append(Kind.SKIPPED, test, reason.replace("Assumption failed: ", ""));
            case FAILED -> append(Kind.FAILED, test, reason);
            case SUCCESSFUL -> {
                if (test.isTest()) {
                    append(Kind.PASSED, test, "");
                }
            }
        }
        Long startNanos = classStartNanos.remove(test);
        if (startNanos != null) {
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
            append(Kind.CLASS_MILLIS, test, Long.toString(millis));
        }
    }

    private void append(Kind kind, TestIdentifier test, String detail) {
        if (file.isEmpty()) {
            return;
        }
        try {
            Files.createDirectories(file.get().toAbsolutePath().getParent());
            Files.write(file.get(), new Row(kind, nameOf(test), detail).encode(), CREATE, APPEND);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static String nameOf(TestIdentifier test) {
        TestSource source = test.getSource().orElse(null);
        if (source instanceof MethodSource method) {
            return method.getClassName() + "#" + method.getMethodName();
        }
        return source instanceof ClassSource type ? type.getClassName() : test.getDisplayName();
    }
}
