package io.walrus.wal.disk;

import java.io.Closeable;
import java.io.IOException;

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
}
