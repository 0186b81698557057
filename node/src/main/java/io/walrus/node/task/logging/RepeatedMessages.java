package io.walrus.node.task.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Lets each message of one library pass once a minute. JRaft reports an unreachable member at every
 * attempt, which would bury the warnings that say what to do. Thread-safe; the lock guards the map.
 */
final class RepeatedMessages extends Filter<ILoggingEvent> {
    private static final long PAUSE_MILLIS = 60_000;
    private static final int MESSAGES_MAX = 256;

    private final String loggerPrefix;
    private final Map<String, Long> loggedMillis = new LinkedHashMap<>();

    RepeatedMessages(String loggerPrefix) {
        this.loggerPrefix = loggerPrefix;
    }

    @Override
    public FilterReply decide(ILoggingEvent event) {
        boolean isRepeated =
                event.getLoggerName().startsWith(loggerPrefix)
                        && !isDue(
                                String.valueOf(event.getFormattedMessage()), event.getTimeStamp());
        return isRepeated ? FilterReply.DENY : FilterReply.NEUTRAL;
    }

    private synchronized boolean isDue(String message, long nowMillis) {
        Long last = loggedMillis.get(message);
        if (last != null && Math.abs(nowMillis - last) < PAUSE_MILLIS) {
            return false;
        }
        loggedMillis.remove(message);
        loggedMillis.put(message, nowMillis);
        if (loggedMillis.size() > MESSAGES_MAX) {
            loggedMillis.remove(loggedMillis.keySet().iterator().next());
        }
        return true;
    }
}
