package io.walrus.node.adapter.kafka;

import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.task.EscapingLogger;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Logs why connections were closed or share consumers refused, because Kafka's clients do not
 * report it. They try again in a loop, so each reason is a warning only once a minute. The lock
 * guards the reasons.
 */
final class ConnectionLog {

    private static final System.Logger LOG = EscapingLogger.named(ConnectionLog.class.getName());
    private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int REASONS_MAX = 30;

    private final LongSupplier clockNanos;
    private final Set<String> reasons = new HashSet<>();
    private long sinceNanos;

    ConnectionLog(LongSupplier clockNanos) {
        this.clockNanos = clockNanos;
        this.sinceNanos = clockNanos.getAsLong();
    }

    void closed(String client, String reason) {
        log("closed the Kafka connection of {0}: {1}", client, reason);
    }

    /** A share consumer may lack a right that Kafka does not require, such as for dead letters. */
    void onReply(KafkaRequest request, ApiMessage reply) {
        if (reply instanceof ShareGroupHeartbeatResponseData heartbeat
                && heartbeat.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
            log(
                    "refused the share consumer {0}: {1}",
                    request.context().clientId(), String.valueOf(heartbeat.errorMessage()));
        }
    }

    private void log(String format, String client, String reason) {
        LOG.log(
                isNew(reason) ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
                format,
                client,
                reason);
    }

    private synchronized boolean isNew(String reason) {
        long now = clockNanos.getAsLong();
        if (now - sinceNanos > PERIOD_NANOS) {
            sinceNanos = now;
            reasons.clear();
        }
        return reasons.size() < REASONS_MAX && reasons.add(reason);
    }
}
