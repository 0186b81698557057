package io.walrus.wal.sim;

import java.io.File;
import java.nio.file.Path;

/** Recognizes the files of a log, whatever separator the system uses. */
public final class LogPaths {

    private LogPaths() {}

    /** Whether one of the path's ancestors has this name. */
    public static boolean isBelow(Path path, String directory) {
        return path.toString().contains(File.separator + directory + File.separator);
    }
}
