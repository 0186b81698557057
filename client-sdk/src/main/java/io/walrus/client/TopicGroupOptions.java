package io.walrus.client;

import io.vertx.core.json.JsonObject;

/**
 * Where a group begins, and what becomes of entries that its workers cannot finish.
 *
 * <p>A setting whose setter was never called has its default in a new group, and keeps its value in
 * an existing one.
 */
public final class TopicGroupOptions {

    private Place start = Place.FIRST;
    private int deliveriesMax = 10;
    private String deadLetters = "";
    private boolean isOrderedByKey;
    private boolean hasDeliveriesMax;
    private boolean hasDeadLetters;

    /** The defaults: from the topic's first entry on, and 10 deliveries. */
    public TopicGroupOptions() {}

    /** A copy, which later changes of the other do not touch. */
    public TopicGroupOptions(TopicGroupOptions other) {
        start = other.start;
        deliveriesMax = other.deliveriesMax;
        deadLetters = other.deadLetters;
        isOrderedByKey = other.isOrderedByKey;
        hasDeliveriesMax = other.hasDeliveriesMax;
        hasDeadLetters = other.hasDeadLetters;
    }

    /**
     * Reads options in the format of {@link #toJson()}. Missing options keep their defaults.
     *
     * @throws IllegalArgumentException if a key is unknown or a value is invalid
     */
    public TopicGroupOptions(JsonObject json) {
        OptionsFormat.GROUP.read(json, this);
    }

    /**
     * Returns the options as JSON, each under the name of its property. Settings that were never
     * set are left out.
     */
    public JsonObject toJson() {
        return OptionsFormat.GROUP.write(this);
    }

    /** The first entry that a new group gets. An existing group keeps its position. */
    public Place getStart() {
        return start;
    }

    /** See {@link #getStart()}; {@link WalrusClient#end} and {@code placeAt} tell places. */
    public TopicGroupOptions setStart(Place start) {
        this.start = start;
        return this;
    }

    /**
     * After so many deliveries without an acknowledgement an entry becomes a dead letter; 0: never.
     * Default 10.
     */
    public int getDeliveriesMax() {
        return deliveriesMax;
    }

    /** See {@link #getDeliveriesMax()}. */
    public TopicGroupOptions setDeliveriesMax(int deliveriesMax) {
        this.deliveriesMax = deliveriesMax;
        hasDeliveriesMax = true;
        return this;
    }

    /**
     * The topic for dead letters; empty: {@code <topic>.<group>.dead}. It is created when it is
     * needed.
     */
    public String getDeadLetters() {
        return deadLetters;
    }

    /** See {@link #getDeadLetters()}. */
    public TopicGroupOptions setDeadLetters(String deadLetters) {
        this.deadLetters = deadLetters;
        hasDeadLetters = true;
        return this;
    }

    /**
     * Whether the group is in order for each {@linkplain KeyedEntry key}: an entry comes when all
     * before it with the same key are done or dead letters. Default false: whatever the group has.
     */
    public boolean isOrderedByKey() {
        return isOrderedByKey;
    }

    /**
     * See {@link #isOrderedByKey()}. This is chosen when a group is created: asking for it fails if
     * the group exists without it.
     */
    public TopicGroupOptions setOrderedByKey(boolean isOrderedByKey) {
        this.isOrderedByKey = isOrderedByKey;
        return this;
    }

    boolean hasDeliveriesMax() {
        return hasDeliveriesMax;
    }

    boolean hasDeadLetters() {
        return hasDeadLetters;
    }

    /** Whether the options replace every setting that an existing group can change. */
    boolean isComplete() {
        return hasDeliveriesMax && hasDeadLetters;
    }

    /** A copy that takes the settings which were not set from the reply to GROUP. */
    TopicGroupOptions completedFrom(JsonObject state) {
        var copy = new TopicGroupOptions(this);
        if (!hasDeliveriesMax) {
            copy.setDeliveriesMax(state.getInteger("max_deliveries"));
        }
        if (!hasDeadLetters) {
            copy.setDeadLetters(state.getString("dead_letter_topic"));
        }
        return copy;
    }
}
