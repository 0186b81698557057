package io.walrus.client;

import io.vertx.core.json.JsonObject;
import java.util.OptionalLong;

/**
 * Options for a {@link TopicGroup}: where it starts, how it orders entries, and what happens to
 * entries that its workers cannot process.
 *
 * <p>If you do not call a setter, a new group gets the default for that setting, and an existing
 * group keeps its current value.
 */
public final class TopicGroupOptions {

    private Place start = Place.FIRST;
    private boolean isStartingAtEnd;
    private OptionalLong startOffset = OptionalLong.empty();
    private int deliveriesMax = 10;
    private String deadLetters = "";
    private boolean isOrderedByKey;
    private boolean hasDeliveriesMax;
    private boolean hasDeadLetters;

    /** Creates the default options: start at the topic's first entry, and allow 10 deliveries. */
    public TopicGroupOptions() {}

    /** Creates a copy of the given options. */
    public TopicGroupOptions(TopicGroupOptions other) {
        start = other.start;
        isStartingAtEnd = other.isStartingAtEnd;
        startOffset = other.startOffset;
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

    /**
     * Returns the place at which a new group starts. An existing group keeps its position. The
     * default is {@link Place#FIRST}.
     */
    public Place getStart() {
        return start;
    }

    /**
     * Sets the place at which a new group starts. To find one, use {@link WalrusClient#end} or
     * {@link WalrusClient#placeAt}. A place other than {@link Place#FIRST} belongs to one
     * partition, so it cannot start a group of several.
     */
    public TopicGroupOptions setStart(Place start) {
        this.start = start;
        this.isStartingAtEnd = false;
        this.startOffset = OptionalLong.empty();
        return this;
    }

    /** Returns the topic offset at which a new group starts. The default is empty. */
    public OptionalLong getStartOffset() {
        return startOffset;
    }

    /**
     * Sets the topic offset at which a new group starts, and clears the other start settings.
     * Creating the group fails if that entry was removed, if the offset is beyond the end, or if
     * the group covers several partitions.
     */
    public TopicGroupOptions setStartOffset(long topicOffset) {
        Bounds.atLeast("startOffset", topicOffset, 0);
        setStart(Place.FIRST);
        this.startOffset = OptionalLong.of(topicOffset);
        return this;
    }

    /** Returns whether a new group starts at the end of each partition. The default is false. */
    public boolean isStartingAtEnd() {
        return isStartingAtEnd;
    }

    /**
     * Starts a new group at the end of each partition, so that it delivers only later entries. If a
     * transaction is open, it starts at the {@linkplain WalrusClient#stableEnd stable end}. This
     * method and {@link #setStart} override each other.
     */
    public TopicGroupOptions setStartAtEnd() {
        setStart(Place.FIRST);
        this.isStartingAtEnd = true;
        return this;
    }

    /**
     * Returns the delivery limit. An entry becomes a dead letter after this many deliveries without
     * an acknowledgement. The default is 10.
     */
    public int getDeliveriesMax() {
        return deliveriesMax;
    }

    /**
     * Sets the {@linkplain #getDeliveriesMax() delivery limit}, up to 1,000,000. Use 0 for no
     * limit.
     */
    public TopicGroupOptions setDeliveriesMax(int deliveriesMax) {
        this.deliveriesMax = deliveriesMax;
        hasDeliveriesMax = true;
        return this;
    }

    /**
     * Returns the name of the dead-letter topic. The default is an empty string, which stands for
     * {@code <topic>.<group>.dead}.
     */
    public String getDeadLetters() {
        return deadLetters;
    }

    /**
     * Sets the name of the {@linkplain #getDeadLetters() dead-letter topic}. The topic is created
     * when it is first needed.
     */
    public TopicGroupOptions setDeadLetters(String deadLetters) {
        this.deadLetters = deadLetters;
        hasDeadLetters = true;
        return this;
    }

    /**
     * Returns whether the group is ordered by {@linkplain KeyedEntry key}. In such a group, an
     * entry is delivered only after all earlier entries with the same key have been acknowledged or
     * have become dead letters. The default is false, which creates an unordered group and leaves
     * the ordering of an existing group unchanged.
     */
    public boolean isOrderedByKey() {
        return isOrderedByKey;
    }

    /**
     * Sets whether the group is {@linkplain #isOrderedByKey() ordered by key}. The ordering is
     * fixed when a group is created, so {@link TopicGroup#create} fails if this is true and the
     * group already exists without it.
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
