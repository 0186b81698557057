package io.walrus.node.task.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a person reads on standard error. */
class NodeLoggingTest {

    private final LoggerContext context = new LoggerContext();

    /** These two tell it, with a stack trace for each connection. */
    @ParameterizedTest
    @ValueSource(
            strings = {"io.netty.bootstrap.ServerBootstrap", "io.netty.channel.AbstractChannel"})
    void connectionDuringTheStopIsNotLogged(String teller) {
        NodeLogging.warnOnStandardError(context);
        assertThat(context.getLogger(teller).isWarnEnabled()).isFalse();
        assertThat(context.getLogger(teller).isErrorEnabled()).isTrue();
    }

    @Test
    void quotedTextCannotForgeAnEventOrControlTheTerminal() {
        NodeLogging.warnOnStandardError(context);
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        var appender = (OutputStreamAppender<ILoggingEvent>) root.iteratorForAppenders().next();
        String quoted = "x\033[2J\n12:00:00.000 ERROR forged";
        var event = new LoggingEvent("", root, Level.WARN, quoted, new Exception(quoted), null);

        String logged = new String(appender.getEncoder().encode(event), StandardCharsets.UTF_8);

        assertThat(logged).contains("x\\x1b[2J").doesNotContain("\033").endsWith("\n");
        assertThat(logged.lines().skip(1)).isNotEmpty().allMatch(line -> line.matches("\\s.*"));
    }

    @Test
    void warningsOfTheNodeAreShown() {
        NodeLogging.warnOnStandardError(context);
        assertThat(context.getLogger("io.walrus.node").isWarnEnabled()).isTrue();
    }
}
