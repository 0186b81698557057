package io.walrus.metadata.raft.storage;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** A lack of disk space or of file descriptors. Both can end, so neither stops a member. */
public final class Shortage {
    static final long PAUSE_MILLIS = 100;

    private static final Path ANY_FILE = Path.of("/dev/null");

    private Shortage() {}

    /** Whether a call failed for one of these reasons, and can therefore be repeated. */
    public static boolean caused(IOException refused) {
        String message = String.valueOf(refused.getMessage());
        if (FullDisk.isToldBy(refused) || message.contains("Too many open files")) {
            return true;
        }
        // The system may give its reason in another language.
        String reason = whyNoFileOpens();
        return !reason.isEmpty() && message.contains(reason);
    }

    /** Whether the process cannot open any file at the moment. */
    static boolean isOutOfFiles() {
        return !whyNoFileOpens().isEmpty();
    }

    private static String whyNoFileOpens() {
        try {
            if (Files.isReadable(ANY_FILE)) {
                new FileInputStream(ANY_FILE.toFile()).close();
            }
            return "";
        } catch (IOException refused) {
            return String.valueOf(refused.getMessage()).replaceAll(".*\\((.*)\\)", "$1");
        }
    }

    static void pause() {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS));
    }
}
