package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.TopicRecord;
import java.util.List;

/**
 * Changes that take effect together or not at all. {@link WalrusClient#transaction} creates it.
 *
 * <p>The future of a change succeeds when the cluster has accepted it, which is before it takes
 * effect. You need not wait for it: the commit waits for every change, and the transaction is
 * aborted if any has failed, even if you handle that failure. Changes are resent after transient
 * failures for up to a minute, and each is stored once. Unanswered changes count towards the
 * client's {@code pendingMax} and {@code pendingBytesMax}.
 *
 * <p>Every method may be called from any thread. Once the future of the transaction's function has
 * completed, further changes fail with an {@link IllegalStateException}.
 */
public sealed interface Transaction permits OpenTransaction {

    /** Appends a payload, which must not be modified afterwards, as a record without a key. */
    Future<RecordPlace> append(String topic, Buffer payload);

    /**
     * Appends a record to the partition that {@link WalrusClient#appendRecord} would choose. Each
     * partition stores the records in the order of the calls, and may store those of other
     * producers between them.
     */
    Future<RecordPlace> append(String topic, TopicRecord record);

    /** Appends 1 to 200,000 records. Those for one partition must fit into one frame. */
    Future<List<RecordPlace>> append(String topic, List<TopicRecord> records);

    /**
     * Moves a named cursor past an entry, in that entry's partition. A cursor that is already
     * further stays there, so use a {@linkplain TransactionOptions#setTransactionalId transactional
     * id} to keep two clients from processing the same entries.
     */
    Future<Void> commitCursor(String topic, String name, Entry last);

    /**
     * Like {@link #commitCursor(String, String, Entry)}, with the place of the next entry to read.
     */
    Future<Void> commitCursor(String topic, String name, Place next);

    /**
     * Acknowledges an entry of a group. It is not redelivered while the transaction is open, and
     * its hold continues after an abort.
     *
     * @return a future that fails with {@code NOT_HELD} if the entry was redelivered, given back or
     *     finished since it was taken
     */
    Future<Void> acknowledge(TopicGroup group, TakenEntry entry);

    /** Acknowledges several entries, like {@link #acknowledge(TopicGroup, TakenEntry)}. */
    Future<Void> acknowledge(TopicGroup group, List<TakenEntry> entries);
}
