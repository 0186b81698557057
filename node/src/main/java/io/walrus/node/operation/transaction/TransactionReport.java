package io.walrus.node.operation.transaction;

import io.walrus.protocol.TransactionalProducer;
import java.util.List;

/**
 * An unfinished transaction, or the latest transaction of an id that has none.
 *
 * @param producer its id is {@linkplain TransactionalProducer#shown shortened} if it is anonymous
 * @param number 0 unless the transaction is unfinished
 * @param startMillis when it began, in milliseconds since 1970, or -1 unless it is unfinished
 * @param participants the first few of them, unless the report of one id or number was requested
 */
public record TransactionReport(
        TransactionalProducer producer,
        long number,
        State state,
        int timeoutMillis,
        long startMillis,
        long ageMillis,
        int participantCount,
        List<Participant> participants) {

    /** How far a transaction has come. */
    public enum State {
        /** The id's holder has not begun a transaction. */
        EMPTY,
        OPEN,
        /** The commit is stored, and some participants still need their markers. */
        COMMITTING,
        ABORTING,
        COMMITTED,
        ABORTED
    }
}
