package io.walrus.protocol.internal;

import io.walrus.protocol.Verb;

/**
 * How a request is ordered among the other calls of a client that has several connections, and what
 * is at stake if it is delayed. {@link Verb.Group} orders the requests of one connection.
 */
public enum Order {

    /** Reads at a given place, so it neither sees nor moves a cursor. */
    READ,

    /** Waits for an entry in one partition. */
    WAIT,

    /** Consumes entries at the shared cursor, which cannot move back. */
    GET,

    /** Looks at the shared cursor. */
    PEEK,

    /** Takes entries of one partition for a worker. */
    TAKE,

    /** Takes entries for a worker, from a partition that the node chooses. */
    TAKE_ANY,

    /** Concerns entries that a worker holds, outside a transaction. */
    HELD_ENTRIES,

    /** Moves a named cursor, whose place shows the outcome at any node. */
    COMMIT,

    /** A step of a producer's transaction, whose outcome any node can report. */
    TRANSACTION,

    /** A question that a producer's transaction waits for. */
    TRANSACTION_QUERY,

    /** Any other question that may overlap with others of its kind. */
    QUERY,

    /** May change the metadata, so a client forgets the leaders that it has looked up. */
    METADATA,

    /** Keeps its place among all other calls, as an append does. */
    SERIAL;

    /** Returns whether a worker gets entries, which can be given back. */
    public boolean isTake() {
        return this == TAKE || this == TAKE_ANY;
    }

    /** Returns whether entries are lost or hidden for a while if the reply is not delivered. */
    public boolean removesEntries() {
        return isTake() || this == GET;
    }

    /** Returns whether the node has a deadline for it that keeps running while it is delayed. */
    public boolean isUrgent() {
        return this == HELD_ENTRIES || this == TRANSACTION || this == TRANSACTION_QUERY;
    }
}
