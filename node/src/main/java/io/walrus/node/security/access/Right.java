package io.walrus.node.security.access;

/** What a token may do to a topic or a transactional id. */
public enum Right {
    /** Reads entries, takes them under a cursor, moves cursors. */
    READ,
    /** Appends entries. */
    WRITE,
    /** Creates, rolls over and deletes topics; on all topics ({@code *}) also moves nodes. */
    ADMIN,
    /** Uses transactional ids, and fences their holders. Its patterns match ids, not topics. */
    TRANSACTIONS;

    /** As it stands in a tokens file. */
    String word() {
        return name().toLowerCase(java.util.Locale.ROOT);
    }
}
