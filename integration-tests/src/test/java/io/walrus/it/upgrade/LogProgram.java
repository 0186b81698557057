package io.walrus.it.upgrade;

import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.nio.file.Path;

/** Changes an embedded log through the API of the first release, so that any version can run it. */
final class LogProgram {

    /** What happens to the topic "newest". */
    enum Change {
        TRIM,
        DELETE,
        RECREATE
    }

    /** After this many deletions, the next opening rewrites the catalog without them. */
    private static final int DELETIONS = 520;

    private LogProgram() {}

    /** Takes a directory, whether to sync each append, and a {@link Change}. */
    public static void main(String[] arguments) {
        WalOptions options = options(Path.of(arguments[0]), Boolean.parseBoolean(arguments[1]));
        Change change = Change.valueOf(arguments[2]);
        try (Wal wal = Wal.open(options)) {
            wal.append("oldest", new byte[] {1});
            if (change == Change.TRIM) {
                wal.truncateBefore("newest", wal.endOffset("newest"));
            } else {
                wal.delete("newest");
            }
            for (int i = 0; change == Change.RECREATE && i < DELETIONS; i++) {
                wal.create("temporary");
                wal.delete("temporary");
            }
        }
        if (change == Change.RECREATE) {
            try (Wal wal = Wal.open(options)) {
                wal.create("newest");
            }
        }
    }

    static WalOptions options(Path dir, boolean syncsEach) {
        return WalOptions.in(dir).fsync(syncsEach ? FsyncPolicy.each() : FsyncPolicy.none());
    }
}
