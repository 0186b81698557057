package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

final class StallsTest {
    @Test
    void outageOfManyTopicsIsReportedInFullButLoggedBriefly() {
        var scheduler = new ManualScheduler();
        var stalls = new Stalls(scheduler);
        var lines = new ListAppender<ILoggingEvent>();
        var logger = (Logger) LoggerFactory.getLogger(FailureLog.class);
        lines.start();
        logger.addAppender(lines);
        try {
            for (int topic = 0; topic < 1_000; topic++) {
                stalls.track(Stalls.Kind.SEAL, "stalled" + topic, topic, 1, () -> true)
                        .failed("no leader");
            }
        } finally {
            logger.detachAppender(lines);
        }
        scheduler.advance(Stalls.STALLED_MILLIS);

        assertThat(lines.list)
                .filteredOn(line -> line.getFormattedMessage().contains("of stalled"))
                .hasSize(Stalls.LOGGED_MAX);
        assertThat(stalls.stalled()).hasSize(1_000);
    }
}
