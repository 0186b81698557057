package io.walrus.node.task;

/**
 * Divides the memory of a node. The other classes only enforce these limits.
 *
 * <p>With the default budget, the limits leave 15% of any heap for the metadata, the node itself
 * and the garbage collector. Nodes that share a JVM do not know of each other, so each plans for
 * the whole heap, and their host has to lower their budgets.
 *
 * @param heapBytes the maximum heap of the JVM
 * @param budgetBytes the memory for the requests, replies and read-ahead of all connections
 */
public record MemoryPlan(long heapBytes, long budgetBytes) {

    /** One node may lead all partitions of the offsets topic. */
    static final int KAFKA_COORDINATORS = 3;

    /**
     * Producers and Kafka groups keep room to grow, so that a stuck group does not stop them. With
     * two thirds or less, producers would always count as short of memory beside it.
     */
    static final int HEADROOM_PERCENT = 75;

    private static final int UNPLANNED_PERCENT = 15;

    /** Any one kind of state can reach its own limit in this part of the heap. */
    private static final int STATE_PERCENT_MIN = 30;

    /** The most that one user may take of a share. Those of one share compete for it. */
    public enum Fraction {
        /** Of the read-ahead: decompressed blocks and batches. */
        BLOCK_CACHE(4),
        /** Of the read-ahead: the size up to which that cache loads blocks in advance. */
        BLOCK_PREFETCH(2),
        /** Of the read-ahead: what that cache keeps of one batch. */
        CACHED_BATCH(1),
        /** Of the read-ahead: ranges of objects. */
        DOWNLOADS(4),
        /** Of the read-ahead, as direct memory. Ranges do not fill their last buffer. */
        DOWNLOAD_BUFFERS(8),
        /** Of the read-ahead: the total use up to which Kafka's next reply is prepared. */
        NEXT_FETCH(4),
        /** Of the read-ahead: the total use up to which later replies are prepared. */
        LATER_FETCHES(1),
        /** Of the read-ahead: Kafka's fetch sessions. */
        FETCH_SESSIONS(2),
        /**
         * Of the read-ahead: Kafka's share sessions, with a receipt for each record that they hold.
         */
        SHARE_SESSIONS(4),
        /** Of the replies: the total use up to which a reply is as large as its client asked. */
        FULL_REPLIES(4),
        /** Of the replies: one reply, unless a single entry is larger. */
        ONE_REPLY(2),
        /** Of the unparsed bytes: the connections that may read large blocks from their socket. */
        LARGE_READS(2),
        /**
         * Of the unparsed bytes: the total use up to which a throttled connection keeps its own.
         */
        THROTTLED_REQUESTS(6),
        /** Of the replies, as direct memory: the pooled buffers of Kafka fetches. */
        FETCH_BUFFERS(4),
        /** Of the background share: one pass of compaction. */
        COMPACTION(6),
        /** Of the background share: all uploads. */
        UPLOADS(2);

        private final int eighths;

        Fraction(int eighths) {
            this.eighths = eighths;
        }

        public long of(MemoryBudget share) {
            return share.limitBytes() * eighths / 8;
        }
    }

    /**
     * Returns the plan for a JVM with this much memory.
     *
     * @param memoryBytesMax the option, or 0 for a third of the heap, but no more than half of the
     *     direct memory, through which everything is sent
     */
    public static MemoryPlan of(long heapBytes, long directBytes, long memoryBytesMax) {
        long byDefault = Math.min(heapBytes / 3, directBytes / 2);
        return new MemoryPlan(heapBytes, memoryBytesMax > 0 ? memoryBytesMax : byDefault);
    }

    /** The share for background work is in addition to the budget, which the others divide. */
    public long shareBytes(NodeMemory.Use use) {
        int sixteenths =
                switch (use) {
                    case REQUESTS, REPLIES -> 4;
                    case UNPARSED, READ_AHEAD, BACKGROUND -> 2;
                    case SMALL_REQUESTS, BATCHES, PEERS, REPLICATION -> 1;
                };
        return budgetBytes / 16 * sixteenths;
    }

    /** The heap for cached descriptions of sealed segments, and the indexes of open ones. */
    public long descriptionBytes() {
        return budgetBytes / 8;
    }

    /** The direct memory for HTTP responses that their clients have not read. */
    public long httpBytes() {
        return budgetBytes / 16;
    }

    /** The heap that the log engine allows itself for the index of its shared files. */
    long logIndexBytes() {
        return heapBytes / 8;
    }

    /** The heap for the arrays that threads keep between requests, however many threads exist. */
    long threadBufferBytes() {
        return heapBytes / 128;
    }

    /**
     * The heap for producers, groups and Kafka groups together. Their own limits add up to twice as
     * much, because few nodes need a lot for more than one of them.
     */
    long stateBytes() {
        long others =
                budgetBytes
                        + shareBytes(NodeMemory.Use.BACKGROUND)
                        + descriptionBytes()
                        + logIndexBytes()
                        + threadBufferBytes();
        long percent = heapBytes / 100;
        return Math.max(STATE_PERCENT_MIN * percent, (100 - UNPLANNED_PERCENT) * percent - others);
    }

    long producerBytes() {
        return heapBytes / 5;
    }

    long groupBytes() {
        return heapBytes / 4;
    }

    long kafkaCoordinatorBytes() {
        return heapBytes / 16;
    }

    /** The part of its limit that is set aside for one kind of state, so that none can starve. */
    static long guaranteedBytes(long stateBytesMax) {
        return stateBytesMax / 8;
    }
}
