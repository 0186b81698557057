package io.walrus.node;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.walrus.node.task.logging.NodeLogging;
import java.util.stream.Stream;

/**
 * Logs warnings to standard error in an application that has no Logback configuration. Without this
 * class, Logback prints every debug message of every library.
 *
 * <p>The runnable jar registers this class as a service, but the {@code walrus-node} library does
 * not. An application that uses Logback can opt in by naming this class in its own {@code
 * META-INF/services/ch.qos.logback.classic.spi.Configurator}. A Logback configuration file takes
 * precedence.
 */
public final class QuietLogging extends ContextAwareBase implements Configurator {

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        if (isConfiguredElsewhere()) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        NodeLogging.warnOnStandardError(context);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    private static boolean isConfiguredElsewhere() {
        ClassLoader classes = QuietLogging.class.getClassLoader();
        return System.getProperty("logback.configurationFile") != null
                || Stream.of("logback-test.xml", "logback.xml", "logback-test.scmo", "logback.scmo")
                        .anyMatch(name -> classes.getResource(name) != null);
    }
}
