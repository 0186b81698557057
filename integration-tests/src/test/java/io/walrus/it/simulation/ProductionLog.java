package io.walrus.it.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * Sends what the production classes log to the trace of the run on that thread. An error fails the
 * run.
 */
final class ProductionLog extends UnsynchronizedAppenderBase<ILoggingEvent> {

    private static final class Run {
        private final Timeline time;
        private int node;

        Run(Timeline time) {
            this.time = time;
        }
    }

    private static final ThreadLocal<Run> CURRENT = new ThreadLocal<>();

    private ProductionLog() {}

    /** Diverts the log while the runs last. */
    static <T> T diverted(Supplier<T> runs) {
        var logger = (Logger) LoggerFactory.getLogger("io.walrus");
        var log = new ProductionLog();
        log.start();
        logger.addAppender(log);
        logger.setAdditive(false);
        try {
            return runs.get();
        } finally {
            logger.detachAppender(log);
            logger.setAdditive(true);
            CURRENT.remove();
        }
    }

    static void follow(Timeline time) {
        CURRENT.set(new Run(time));
    }

    static void onNode(int id) {
        CURRENT.get().node = id;
    }

    @Override
    protected void append(ILoggingEvent event) {
        Run run = CURRENT.get();
        if (run == null) {
            return;
        }
        String line = "node " + run.node + " logs: " + event.getFormattedMessage();
        if (event.getLevel().isGreaterOrEqual(Level.ERROR)) {
            run.time.fail(line + " " + ThrowableProxyUtil.asString(event.getThrowableProxy()));
        } else {
            run.time.note(line);
        }
    }
}
