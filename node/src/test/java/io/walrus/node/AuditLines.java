package io.walrus.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.LoggerFactory;

/** Collects the audit log of embedded nodes, as an application's logging would. */
public final class AuditLines extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.walrus.audit");
    private final Queue<JsonObject> events = new ConcurrentLinkedQueue<>();

    public AuditLines() {
        start();
        logger.setLevel(Level.INFO);
        logger.setAdditive(false);
        logger.addAppender(this);
    }

    @Override
    protected void append(ILoggingEvent event) {
        events.add(new JsonObject(event.getFormattedMessage()));
    }

    /** Returns each event as "NODE USER: ACTION = OUTCOME", with the outcome up to its colon. */
    public List<String> lines() {
        return events.stream().map(AuditLines::lineOf).toList();
    }

    private static String lineOf(JsonObject event) {
        return "%d %s: %s = %s"
                .formatted(
                        event.getInteger("node"),
                        event.getString("user"),
                        event.getString("action"),
                        event.getString("outcome").split(":", 2)[0]);
    }

    public String text() {
        return events.toString();
    }

    @Override
    public void close() {
        logger.detachAppender(this);
        logger.setAdditive(true);
        logger.setLevel(null);
    }
}
