package io.walrus.metadata;

/**
 * What a topic stores, which its name determines, and the rules that follow from that.
 *
 * <p>Metadata commands depend on these rules, so changing one needs a {@link FeatureLevel}.
 */
public enum TopicKind {

    /** The entries of clients. */
    USER("entries"),

    /** The state of one group in one partition; see {@link GroupTopic}. */
    GROUP_STATE("group"),

    /** The offsets and members of all Kafka consumer groups; see {@link OffsetsTopic}. */
    KAFKA_OFFSETS("kafka_offsets"),

    /** The transactional ids and their unfinished transactions. */
    TRANSACTIONS("transactions"),

    /** The latest commits of busy named cursors; see {@link Delegation}. */
    CURSORS("cursors");

    /** The name of the only topic of the kind {@link #CURSORS}. Clients cannot create it. */
    public static final String CURSORS_TOPIC = "__group.0.cursors";

    /** The name of the only topic of the kind {@link #TRANSACTIONS}. Clients cannot create it. */
    public static final String TRANSACTIONS_TOPIC = "__group.0.transactions";

    private final String label;

    TopicKind(String label) {
        this.label = label;
    }

    /** Returns the kind of the topic or partition with this name, whether or not it exists. */
    public static TopicKind of(String name) {
        if (!name.startsWith(GroupTopic.PREFIX)) {
            return USER;
        }
        if (TopicName.topicOf(name).equals(OffsetsTopic.NAME)) {
            return KAFKA_OFFSETS;
        }
        if (TopicName.topicOf(name).equals(TRANSACTIONS_TOPIC)) {
            return TRANSACTIONS;
        }
        if (TopicName.topicOf(name).equals(CURSORS_TOPIC)) {
            return CURSORS;
        }
        return GroupTopic.NAME.matcher(name).matches() ? GROUP_STATE : USER;
    }

    /** Names the content of such a topic in JSON. */
    public String label() {
        return label;
    }

    /**
     * Returns whether a coordinator keeps its state in such a topic. These rules hold for every
     * internal topic:
     *
     * <ul>
     *   <li>Clients cannot write it. It is not listed or counted, and Kafka clients cannot see it.
     *   <li>Retention skips it, because its coordinator removes the old segments.
     *   <li>Its open segment is never unused or moved, because a coordinator is bound to a segment
     *       number. The rebalancer leaves its leader alone.
     *   <li>A segment that no member holds is never sealed as empty, because the coordinator would
     *       then load an older state. Once an operator gives it up, it is skipped.
     *   <li>Its older segments affect health only if its coordinator cannot load them.
     * </ul>
     */
    public boolean isInternal() {
        return this != USER;
    }

    /** Returns whether such a topic may have more than one partition. */
    public boolean mayHavePartitions() {
        return this != GROUP_STATE;
    }

    /**
     * Returns whether a client may delete such a topic. For Kafka's offsets, transactions and
     * cursors, that is a way out after a segment is lost. A group's state is deleted with the
     * group.
     */
    public boolean mayBeDeletedByClients() {
        return this != GROUP_STATE;
    }

    /**
     * Returns how many writes a segment accepts regardless of the node's size limits. A group needs
     * one for its snapshot and one for a change, or it would never make progress. The coordinator
     * of Kafka groups ends its own segments, since each rollover interrupts the consumers.
     */
    public long writesBeyondLimits() {
        return switch (this) {
            case USER -> 0;
            case GROUP_STATE -> 2;
            case KAFKA_OFFSETS, TRANSACTIONS, CURSORS -> Long.MAX_VALUE;
        };
    }

    /** Returns the feature level that the name of such a topic requires. */
    int featureLevel() {
        return switch (this) {
            case USER, KAFKA_OFFSETS -> FeatureLevel.FIRST;
            case GROUP_STATE -> FeatureLevel.GROUPS;
            case TRANSACTIONS, CURSORS -> FeatureLevel.RECOVERY;
        };
    }

    /** Explains to a client why it may not change an internal topic. */
    public String whyReserved() {
        if (this == CURSORS) {
            return "the topic %s is reserved for the commits of named cursors; use the 'walrus cursor' commands"
                    .formatted(CURSORS_TOPIC);
        }
        if (this == TRANSACTIONS) {
            return "the topic %s is reserved for the state of transactions; use the 'walrus transaction' commands"
                    .formatted(TRANSACTIONS_TOPIC);
        }
        return this == KAFKA_OFFSETS
                ? "the topic "
                        + OffsetsTopic.NAME
                        + " is reserved for the committed offsets of Kafka consumer groups; choose another name"
                : "topics named __group.<number>.<name> are reserved for the state of groups; use the 'walrus group' commands, or GROUP and GROUPSET";
    }

    /**
     * Returns the number of partitions that count towards the cluster's limit. Those of {@link
     * #CURSORS} do not, because no client has asked for them.
     */
    public static int countedIn(ClusterMetadata view) {
        return view.topics().size() - view.partitionsOf(CURSORS_TOPIC).size();
    }
}
