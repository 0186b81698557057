package io.walrus.wal.disk;

import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.util.List;

/**
 * Tells a full disk from other refusals. The JDK has no type for it, and passes on what the system
 * says, in the language of its user.
 */
public final class FullDisk {

    private static final String IN_ENGLISH = "No space left on device";

    /** Linux says the first three, macOS the second and the fourth, and Windows the others. */
    private static final List<String> MESSAGES =
            List.of(
                    Platform.CURRENT == Platform.LINUX ? ask() : IN_ENGLISH,
                    IN_ENGLISH,
                    "Disk quota exceeded",
                    "Disc quota exceeded",
                    "There is not enough space on the disk",
                    "The disk is full");

    private FullDisk() {}

    /** Whether a disk refused because it has no space, or a quota is used up. */
    public static boolean isToldBy(IOException refused) {
        String message = String.valueOf(refused.getMessage());
        return MESSAGES.stream().anyMatch(message::contains);
    }

    /** A file that is always full says it in the words that any other one would. */
    private static String ask() {
        try (var alwaysFull = new FileOutputStream("/dev/full")) {
            alwaysFull.write(0);
            return IN_ENGLISH;
        } catch (FileNotFoundException noSuchDevice) {
            return IN_ENGLISH;
        } catch (IOException told) {
            return told.getMessage();
        }
    }
}
