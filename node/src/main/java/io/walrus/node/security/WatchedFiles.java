package io.walrus.node.security;

import io.vertx.core.Vertx;
import io.walrus.text.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Consumer;

/**
 * A value that is read from files, and read again when one of them has changed. If the new files
 * cannot be used, the earlier value stays in force and {@link #problem} reports why.
 *
 * <p>Files are looked at on a worker thread, never on an event loop.
 */
final class WatchedFiles<T> {

    private static final long LOOK_MILLIS = 1_000;

    /** A problem can end without a change to the files, as when a certificate becomes valid. */
    private static final int LOOKS_PER_RETRY = 5;

    private static final long FILE_BYTES_MAX = 64 << 20;
    private static final System.Logger LOG = System.getLogger(WatchedFiles.class.getName());

    private final Map<String, Path> files;
    private final Callable<T> reading;
    private final Consumer<T> whenRead;
    private List<String> seen = List.of();
    private int looks;
    private volatile Optional<String> problem = Optional.empty();
    private volatile Consumer<Boolean> whenReloaded = isUsable -> {};
    private volatile Runnable cancel = () -> {};

    /**
     * @param files by the flag that names them; with none, nothing is ever read
     * @param reading reads the value; a failure says what was expected and what was found
     * @param whenRead takes the value, the first one too
     */
    WatchedFiles(Map<String, Path> files, Callable<T> reading, Consumer<T> whenRead) {
        this.files = new TreeMap<>(files);
        this.reading = reading;
        this.whenRead = whenRead;
    }

    /** Reads for the first time, and blocks. */
    void load() throws Exception {
        if (!files.isEmpty()) {
            seen = look();
            whenRead.accept(read());
        }
    }

    /** Reports whether each new version was usable. */
    void whenReloaded(Consumer<Boolean> listener) {
        whenReloaded = listener;
    }

    /** Starts to look for changes since {@link #load}. */
    void watch(Vertx vertx) {
        if (!files.isEmpty()) {
            long timer = vertx.setPeriodic(LOOK_MILLIS, tick -> reloadIfChanged(vertx));
            cancel = () -> vertx.cancelTimer(timer);
        }
    }

    /** May be called twice, and without a start. */
    void stop() {
        cancel.run();
    }

    /** Why the files on disk are not the ones in force. Any thread may ask. */
    Optional<String> problem() {
        return problem;
    }

    private void reloadIfChanged(Vertx vertx) {
        vertx.executeBlocking(() -> isDue() ? read() : null)
                .onSuccess(
                        read -> {
                            if (read != null) {
                                LOG.log(System.Logger.Level.INFO, "reloaded {0}", files.values());
                                whenRead.accept(read);
                                whenReloaded.accept(true);
                                problem = Optional.empty();
                            }
                        })
                .onFailure(failure -> report(String.valueOf(failure.getMessage())));
    }

    private void report(String why) {
        if (!problem.equals(Optional.of(why))) {
            whenReloaded.accept(false);
            LOG.log(
                    System.Logger.Level.WARNING,
                    "cannot reload {0}, so the previous version remains in effect: {1}",
                    files.values(),
                    why);
        }
        problem = Optional.of(why);
    }

    private T read() throws Exception {
        for (Map.Entry<String, Path> file : files.entrySet()) {
            Optional<String> why = whyUnreadable(file.getValue());
            if (why.isPresent()) {
                throw new IOException(
                        "%s: cannot read %s: %s"
                                .formatted(
                                        file.getKey(),
                                        file.getValue().toAbsolutePath(),
                                        why.get()));
            }
        }
        return reading.call();
    }

    private static Optional<String> whyUnreadable(Path file) throws IOException {
        Optional<String> why = TextFile.whyUnreadable(file);
        return why.isEmpty() && Files.size(file) > FILE_BYTES_MAX
                ? Optional.of("it is larger than " + (FILE_BYTES_MAX >> 20) + " MiB")
                : why;
    }

    private boolean isDue() {
        List<String> now = look();
        boolean changed = !now.equals(seen);
        seen = now;
        return changed || (problem.isPresent() && ++looks % LOOKS_PER_RETRY == 0);
    }

    private List<String> look() {
        return files.values().stream().map(WatchedFiles::versionOf).toList();
    }

    private static String versionOf(Path file) {
        try {
            var now = Files.readAttributes(file, BasicFileAttributes.class);
            return now.lastModifiedTime() + " " + now.size() + " " + now.fileKey();
        } catch (IOException reportedByTheRead) {
            return "gone";
        }
    }
}
