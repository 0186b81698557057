package io.walrus.node.operation.append;

import io.walrus.node.routing.AppendResult;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.protocol.ErrorCode;
import java.util.Optional;

/** Whether an append that has a leader may be sent to it now. */
sealed interface Admission {

    Admission GRANTED = new Granted(ProducerHistory.NONE);

    static Admission refused(ErrorCode code, String why) {
        return new Refused(new AppendResult.Failed(code, why));
    }

    /**
     * The append may be sent.
     *
     * @param earlier what this node's writer must know about the topic's earlier segments
     * @param enlisted the transaction of the records, if they have one and this node writes them
     */
    record Granted(ProducerHistory earlier, Optional<InTransaction.Enlisted> enlisted)
            implements Admission {
        Granted(ProducerHistory earlier) {
            this(earlier, Optional.empty());
        }
    }

    /**
     * The append waits in its queue, and so do all later ones.
     *
     * @param start starts what it waits for, if that is not running yet; called without a lock
     */
    record Later(Runnable start) implements Admission {}

    /** The append fails, and nothing of it is stored. */
    record Refused(AppendResult.Failed failure) implements Admission {}
}
