package io.walrus.node.task.logging;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.slf4j.LoggerFactory;

/**
 * Configures logging for a command if SLF4J is bound to Logback, as it is in the runnable jar.
 *
 * <p>A program that calls the command line through the library may have another backend, or none.
 * {@link NodeLogging} cannot even be loaded there, so this class must not mention a Logback type.
 */
public final class LoggingBackend {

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

    private static boolean isLogback() {
        return LoggerFactory.getILoggerFactory().getClass().getName().startsWith("ch.qos.logback.");
    }
}
