package io.walrus.client.bus;

import io.vertx.core.MultiMap;
import io.vertx.core.eventbus.DeliveryOptions;
import io.walrus.protocol.TopicRecord;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;

/**
 * Delivery options with a key and a delivery time. Each is an ordinary header, so these options
 * also work on the Vert.x event bus, for a message that an {@link EventBusBridge} stores.
 *
 * <p>The key is the header {@code key}. The time is the header {@code walrus-delay-millis}, which
 * is measured from the sender's clock, or {@code walrus-not-before} with a time such as {@code
 * 2030-01-31T12:00:00Z}. Consumers receive neither time header.
 */
public final class DurableDeliveryOptions extends DeliveryOptions {

    /** Creates options without a key or a delay. */
    public DurableDeliveryOptions() {}

    /**
     * Sets the record key, which decides the partition and the order, as the header {@link
     * DurableEventBus#KEY}.
     */
    public DurableDeliveryOptions setKey(String key) {
        return set(DurableEventBus.KEY, key);
    }

    /**
     * Sets the header {@link DurableEventBus#DELAY}. The message is stored at once, and delivered
     * no earlier than this long afterwards.
     */
    public DurableDeliveryOptions setDelay(Duration delay) {
        return set(DurableEventBus.DELAY, Long.toString(delay.toMillis()));
    }

    /**
     * Sets the header {@link DurableEventBus#NOT_BEFORE}. The message is stored at once, and
     * delivered no earlier than this time.
     */
    public DurableDeliveryOptions setNotBefore(Instant time) {
        return set(DurableEventBus.NOT_BEFORE, time.toString());
    }

    private DurableDeliveryOptions set(String name, String value) {
        // Adding creates the map if there is none yet.
        addHeader(name, value).getHeaders().set(name, value);
        return this;
    }

    /**
     * Removes the headers that delay a message, so that a consumer can pass the others on.
     *
     * @return the later of their times in milliseconds since 1970, or {@link TopicRecord#NO_TIME}
     */
    static long takeNotBefore(MultiMap headers, long nowMillis) {
        String delay = headers.get(DurableEventBus.DELAY);
        String time = headers.get(DurableEventBus.NOT_BEFORE);
        headers.remove(DurableEventBus.DELAY).remove(DurableEventBus.NOT_BEFORE);
        return Math.max(
                delay == null ? TopicRecord.NO_TIME : afterDelay(delay, nowMillis),
                time == null ? TopicRecord.NO_TIME : atTime(time));
    }

    private static long afterDelay(String millis, long nowMillis) {
        if (!millis.matches("[0-9]{1,18}")) {
            throw new IllegalArgumentException(
                    "the header %s must be a number of milliseconds of at least 0, got %s"
                            .formatted(DurableEventBus.DELAY, millis));
        }
        return nowMillis + Long.parseLong(millis);
    }

    private static long atTime(String time) {
        try {
            return Math.max(0, Instant.parse(time).toEpochMilli());
        } catch (DateTimeException | ArithmeticException invalid) {
            throw new IllegalArgumentException(
                    "the header %s must be a time such as 2030-01-31T12:00:00Z, got %s"
                            .formatted(DurableEventBus.NOT_BEFORE, time),
                    invalid);
        }
    }
}
