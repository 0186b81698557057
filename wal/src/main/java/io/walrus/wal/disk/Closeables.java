package io.walrus.wal.disk;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Closes several resources; a failure does not keep the others open. */
public final class Closeables {

    private Closeables() {}

    /**
     * Closes all, in order; null is nothing to close.
     *
     * @throws IOException the first refusal, the later ones suppressed in it
     */
    public static void all(Iterable<? extends Closeable> open) throws IOException {
        IOException refused = null;
        for (Closeable one : open) {
            try {
                if (one != null) {
                    one.close();
                }
            } catch (IOException failed) {
                if (refused == null) {
                    refused = failed;
                } else {
                    refused.addSuppressed(failed);
                }
            }
        }
        if (refused != null) {
            throw refused;
        }
    }

    /** Closes everything that is not null, and adds the failures to an earlier one. */
    public static void allAfter(Throwable because, @Nullable Closeable... open) {
        for (Closeable one : open) {
            try {
                if (one != null) {
                    one.close();
                }
            } catch (IOException | RuntimeException | Error failed) {
                // A failed log throws its first failure again when it is closed.
                if (failed != because) {
                    because.addSuppressed(failed);
                }
            }
        }
    }

    /** Reports the first failure, with the others suppressed in it. */
    public static IOException first(IOException failures) {
        Throwable first = failures.getSuppressed()[0];
        failures.initCause(first);
        return first instanceof IOException io && failures.getSuppressed().length == 1
                ? io
                : failures;
    }
}
