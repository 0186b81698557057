package io.walrus.client.bus;

import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The addresses that an {@link EventBusBridge} copies, in each direction.
 *
 * <pre>
 * {"toTopics": {"orders.new": "orders"}, "fromTopics": {"orders": "orders.pack"}, "subscriber": "shop"}
 * </pre>
 */
public final class EventBusBridgeOptions {

    private final Map<String, String> toTopics = new LinkedHashMap<>();
    private final Map<String, String> fromTopics = new LinkedHashMap<>();
    private String subscriber = "event-bus";
    private long sendTimeoutMillis = DeliveryOptions.DEFAULT_TIMEOUT;

    /** Creates options without any addresses. */
    public EventBusBridgeOptions() {}

    /** Creates an independent copy. */
    public EventBusBridgeOptions(EventBusBridgeOptions other) {
        toTopics.putAll(other.toTopics);
        fromTopics.putAll(other.fromTopics);
        subscriber = other.subscriber;
        sendTimeoutMillis = other.sendTimeoutMillis;
    }

    /** Reads the options from JSON whose keys are the property names. Unknown keys are rejected. */
    public EventBusBridgeOptions(JsonObject json) {
        for (String name : json.fieldNames()) {
            switch (name) {
                case "toTopics" -> addresses(json, name).forEach(this::addToTopic);
                case "fromTopics" -> addresses(json, name).forEach(this::addFromTopic);
                case "subscriber" -> setSubscriber(json.getString(name));
                case "sendTimeoutMillis" -> setSendTimeoutMillis(millis(json, name));
                default ->
                        throw new IllegalArgumentException(
                                "unknown bridge option "
                                        + name
                                        + "; expected toTopics, fromTopics, subscriber or"
                                        + " sendTimeoutMillis");
            }
        }
    }

    private static long millis(JsonObject json, String name) {
        if (json.getValue(name) instanceof Number millis) {
            return millis.longValue();
        }
        throw new IllegalArgumentException(
                "%s must be a number; got %s".formatted(name, json.getValue(name)));
    }

    private static Map<String, String> addresses(JsonObject json, String name) {
        var addresses = new LinkedHashMap<String, String>();
        if (!(json.getValue(name) instanceof JsonObject pairs)) {
            throw new IllegalArgumentException(
                    "%s must be an object such as {\"from\": \"to\"}; got %s"
                            .formatted(name, json.getValue(name)));
        }
        pairs.forEach(pair -> addresses.put(pair.getKey(), String.valueOf(pair.getValue())));
        return addresses;
    }

    /** Copies messages from an address of the Vert.x event bus to a durable address. */
    public EventBusBridgeOptions addToTopic(String eventBusAddress, String durableAddress) {
        toTopics.put(eventBusAddress, durableAddress);
        return this;
    }

    /** Returns the durable address for each Vert.x address that is copied to a topic. */
    public Map<String, String> getToTopics() {
        return Map.copyOf(toTopics);
    }

    /** Copies messages from a durable address to an address of the Vert.x event bus. */
    public EventBusBridgeOptions addFromTopic(String durableAddress, String eventBusAddress) {
        fromTopics.put(durableAddress, eventBusAddress);
        return this;
    }

    /** Returns the Vert.x address for each durable address that is copied from a topic. */
    public Map<String, String> getFromTopics() {
        return Map.copyOf(fromTopics);
    }

    /**
     * Returns the name under which the bridge subscribes to published messages. Applications that
     * each need every message must use different names. The default is {@code event-bus}.
     */
    public String getSubscriber() {
        return subscriber;
    }

    /** See {@link #getSubscriber()}. */
    public EventBusBridgeOptions setSubscriber(String subscriber) {
        this.subscriber = subscriber;
        return this;
    }

    /**
     * Returns how long the bridge waits for a consumer to reply to a sent message, or to receive a
     * published one. After that the delivery has failed. The time does not run for a published
     * message while a consumer is paused. The default is 30 seconds, as in Vert.x.
     */
    public long getSendTimeoutMillis() {
        return sendTimeoutMillis;
    }

    /** See {@link #getSendTimeoutMillis()}. The minimum is 1. */
    public EventBusBridgeOptions setSendTimeoutMillis(long sendTimeoutMillis) {
        if (sendTimeoutMillis < 1) {
            throw new IllegalArgumentException(
                    "sendTimeoutMillis must be at least 1; got " + sendTimeoutMillis);
        }
        this.sendTimeoutMillis = sendTimeoutMillis;
        return this;
    }
}
