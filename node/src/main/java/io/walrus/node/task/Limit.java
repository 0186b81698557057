package io.walrus.node.task;

import java.util.Locale;

/** A limit that a node can reach as it ages or is shared, and that then stops clients. */
public enum Limit {
    CONNECTIONS(
            "its client connections",
            "close unused clients, or raise connectionsMax and 'ulimit -n'"),
    OPEN_FILES("the open files of its process", "raise 'ulimit -n', and restart it"),
    TOPICS("the number of topics", "delete unused topics, or raise topicsMax"),
    GROUP_MEMORY(
            "the memory for the unfinished entries of groups",
            "let the workers acknowledge some, or give the node a larger heap"),
    GROUP_ENTRIES(
            "the unfinished entries of one group in one partition",
            "let the workers acknowledge some, or add partitions"),
    KAFKA_GROUP_MEMORY(
            "the memory for the Kafka groups of one coordinator",
            "delete unused groups, or give the node a larger heap"),
    TRANSACTIONS(
            "the unfinished transactions of one coordinator",
            "find stuck ones with 'walrus transaction list'"),
    TRANSACTIONAL_IDS("the recently used transactional ids of one coordinator", "reuse ids");

    private final String subject;
    private final String advice;

    Limit(String subject, String advice) {
        this.subject = subject;
        this.advice = advice;
    }

    /** The name in metrics and messages, such as {@code open_files}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Says what is limited and what an operator can do. */
    public String explanation() {
        return "%s, which limits %s; %s".formatted(label(), subject, advice);
    }
}
