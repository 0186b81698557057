package io.walrus.client;

import java.util.List;

/**
 * The records of one key, as {@link WalrusClient#readKey} returns them.
 *
 * @param entries the key's committed records from the requested offset up to {@code nextOffset},
 *     oldest first and including tombstones
 * @param nextOffset the topic offset up to which the key's partition was read. It is the end of the
 *     partition at some time during the call, or the start of an open transaction. Pass it to
 *     {@code appendIfUnchanged}, or to a later read that should return only the newer records. If
 *     added partitions have moved the key, this can be a larger number that also names the
 *     partition, and only those two methods accept it.
 */
public record KeyHistory<E>(List<E> entries, long nextOffset) {

    /**
     * As the offset to read from, this asks for all records that remain, even if others were
     * removed or given up.
     */
    public static final long REMAINING = -1;

    /** Creates a history with an unmodifiable copy of the list. */
    public KeyHistory {
        entries = List.copyOf(entries);
    }
}
