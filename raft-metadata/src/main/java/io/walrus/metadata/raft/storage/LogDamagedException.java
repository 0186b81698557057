package io.walrus.metadata.raft.storage;

import java.io.IOException;
import java.nio.file.Path;

/**
 * A file of the replicated log is not what was written. The member must not start from it; it can
 * join again as a new store. An older copy of the file is no remedy, because the member would then
 * vote as if it had never acknowledged anything newer.
 */
final class LogDamagedException extends IOException {
    private static final long serialVersionUID = 1L;

    LogDamagedException(Path file, long position, String found) {
        super(
                file
                        + " at byte "
                        + position
                        + ": "
                        + found
                        + ". Nothing was changed. "
                        + MemberDirectory.REMEDY);
    }
}
