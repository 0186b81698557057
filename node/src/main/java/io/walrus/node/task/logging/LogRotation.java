package io.walrus.node.task.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Context;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Renames a full log file to {@code FILE.1}, and shifts the older ones. Logback's own policies take
 * the name as a pattern, which misreads a path with a percent sign, parentheses or a backslash.
 */
final class LogRotation extends RollingPolicyBase {

    private static final int OLD_FILES_MAX = 5;

    private final Path file;

    private LogRotation(Path file) {
        this.file = file;
    }

    /** Returns an appender that is not started yet. */
    static FileAppender<ILoggingEvent> appender(Context context, Path file, long bytesMax) {
        // A link such as /dev/stdout must not be renamed, even if it leads to a regular file.
        if (Files.isSymbolicLink(file) || (Files.exists(file) && !Files.isRegularFile(file))) {
            var plain = new FileAppender<ILoggingEvent>();
            plain.setFile(file.toString());
            return plain;
        }
        var whenFull = new SizeBasedTriggeringPolicy<ILoggingEvent>();
        whenFull.setContext(context);
        whenFull.setMaxFileSize(new FileSize(bytesMax));
        // By default, the size is checked only once a minute.
        whenFull.setCheckIncrement(new Duration(0));
        whenFull.start();
        var rolling = new RollingFileAppender<ILoggingEvent>();
        rolling.setFile(file.toString());
        rolling.setRollingPolicy(new LogRotation(file));
        rolling.setTriggeringPolicy(whenFull);
        return rolling;
    }

    @Override
    public String getActiveFileName() {
        return file.toString();
    }

    /** After a failure, Logback continues to append under the file's name. */
    @Override
    public void rollover() {
        try {
            rotate(file);
        } catch (IOException failed) {
            throw new RolloverFailure("cannot rotate " + file, failed);
        }
    }

    static void rotate(Path file) throws IOException {
        // This comes first, so that a file that cannot be renamed does not cost the old ones.
        Files.move(file, numbered(file, 0), StandardCopyOption.ATOMIC_MOVE);
        for (int number = OLD_FILES_MAX - 1; number >= 0; number--) {
            if (Files.exists(numbered(file, number))) {
                Files.move(
                        numbered(file, number),
                        numbered(file, number + 1),
                        StandardCopyOption.ATOMIC_MOVE);
            }
        }
    }

    private static Path numbered(Path file, int number) {
        return file.resolveSibling(file.getFileName() + "." + number);
    }
}
