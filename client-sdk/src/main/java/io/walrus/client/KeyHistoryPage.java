package io.walrus.client;

import java.util.List;

/**
 * A part of a key's history, as {@link WalrusClient#readKeyPage} returns it.
 *
 * @param entries the key's next committed records, oldest first and including tombstones
 * @param nextOffset where to continue. It is not a topic offset, and it stays valid if the topic
 *     gains partitions. That of the last page is also an offset for {@code appendIfUnchanged}, for
 *     {@code decide} and for a snapshot.
 * @param isLast whether the read has reached the end of the history, or an open transaction
 */
public record KeyHistoryPage<E>(List<E> entries, long nextOffset, boolean isLast) {

    /** Creates a page with an unmodifiable copy of the list. */
    public KeyHistoryPage {
        entries = List.copyOf(entries);
    }
}
