package io.walrus.node.operation.append;

import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Holds back one producer's records until the coordinator has confirmed their transaction.
 * Thread-safe.
 */
final class EnlistmentGate {

    private record Denial(InTransaction.Sent sent, Admission refusal) {}

    private final PartitionTransactions transactions;
    private final Runnable flush;
    private final AtomicBoolean isAsking = new AtomicBoolean();

    /** Applies only to the appends that were waiting when the coordinator refused. */
    private volatile @Nullable Denial denial;

    /**
     * @param flush retries the waiting appends
     */
    EnlistmentGate(PartitionTransactions transactions, Runnable flush) {
        this.transactions = transactions;
        this.flush = flush;
    }

    /**
     * @param numbering what the producer handover has decided; the two wait concurrently
     */
    Admission admit(StoredSegment segment, InTransaction.Sent sent, Admission numbering) {
        Denial denied = denial;
        if (denied != null && denied.sent().equals(sent)) {
            return denied.refusal();
        }
        Optional<InTransaction.Enlisted> enlisted = transactions.find(segment, sent.producer());
        if (enlisted.isEmpty() && !(numbering instanceof Admission.Refused)) {
            return new Admission.Later(
                    () -> {
                        ask(segment, sent);
                        if (numbering instanceof Admission.Later later) {
                            later.start().run();
                        }
                    });
        }
        return numbering instanceof Admission.Granted granted
                ? new Admission.Granted(granted.earlier(), enlisted)
                : numbering;
    }

    private void ask(StoredSegment segment, InTransaction.Sent sent) {
        if (isAsking.compareAndSet(false, true)) {
            Stages.onComplete(
                    transactions
                            .enlist(segment, sent)
                            .whenComplete((value, failure) -> isAsking.set(false)),
                    enlisted -> {
                        if (enlisted.isOpen().getAsBoolean()) {
                            flush.run();
                        }
                    },
                    failure -> denyIfFinal(sent, Refusals.of(failure)));
        }
    }

    /** After any other failure, the queue tries again until the append's deadline. */
    private void denyIfFinal(InTransaction.Sent sent, Reply.Err cause) {
        if (!cause.code().mayRetry() && cause.code() != ErrorCode.UNKNOWN) {
            denial = new Denial(sent, Admission.refused(cause.code(), cause.message()));
            try {
                flush.run();
            } finally {
                denial = null;
            }
        }
    }
}
