package io.walrus.node.task.logging;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.LoggerFactory;

/**
 * Configures logging for a command if SLF4J is bound to Logback, as it is in the runnable jar.
 *
 * <p>A program that calls the command line through the library may have another backend, or none.
 * {@link NodeLogging} cannot even be loaded there, so this class must not mention a Logback type.
 */
public final class LoggingBackend {

    private static volatile Optional<Path> auditRoot = Optional.empty();

    private LoggingBackend() {}

    /** Sends warnings to standard error. Any other backend keeps its own configuration. */
    public static void toStandardError() {
        if (isLogback()) {
            NodeLogging.toStandardError();
        }
    }

    /** Sends everything from INFO up to a file whose directory exists. */
    public static void toFile(Path logFile) throws IOException {
        if (!isLogback()) {
            throw new IOException(
                    "--log-file requires Logback as the SLF4J backend. Run walrus.jar, or add"
                            + " ch.qos.logback:logback-classic and"
                            + " org.slf4j:slf4j-jdk-platform-logging to the class path.");
        }
        NodeLogging.toFile(logFile);
    }

    /** Drops the matching messages. Each call replaces the previous one. */
    public static void mute(Predicate<String> messages) {
        if (isLogback()) {
            NodeLogging.mute(messages);
        }
    }

    /**
     * Makes each node in or below this directory keep its audit log in its own data directory. The
     * scratch nodes of a warm-up therefore stay out of the real node's log.
     */
    public static void auditToFilesBelow(Path dir) {
        if (isLogback()) {
            auditRoot = Optional.of(dir);
        }
    }

    /** Returns where the node with this data directory writes its audit log. */
    public static AuditSink auditSinkOf(Path dir) {
        return auditRoot.filter(dir::startsWith).isPresent()
                ? new AuditFiles(dir, NodeLogging.FILE_BYTES_MAX)
                : AuditSink.loggers();
    }

    private static boolean isLogback() {
        return LoggerFactory.getILoggerFactory().getClass().getName().startsWith("ch.qos.logback.");
    }
}
