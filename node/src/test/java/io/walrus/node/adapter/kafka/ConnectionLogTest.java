package io.walrus.node.adapter.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class ConnectionLogTest {

    @Test
    void clientIdCannotForgeALineInTheLogOfAnApplication() {
        var logger = (Logger) LoggerFactory.getLogger(ConnectionLog.class.getPackageName());
        var events = new ListAppender<ILoggingEvent>();
        events.start();
        logger.addAppender(events);
        try {
            new ConnectionLog(() -> 0).closed("app\nERROR forged", "no user \033[2J");
        } finally {
            logger.detachAppender(events);
        }

        assertThat(events.list)
                .map(ILoggingEvent::getFormattedMessage)
                .contains("closed the Kafka connection of app\\x0aERROR forged: no user \\x1b[2J");
    }
}
