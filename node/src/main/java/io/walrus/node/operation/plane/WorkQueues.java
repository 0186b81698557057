package io.walrus.node.operation.plane;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.operation.group.GroupSettings;
import io.walrus.node.operation.group.TakeOptions;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Requester;
import io.walrus.protocol.Receipt;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The part of the {@link DataPlane} that works on groups, under the same contract. A change
 * completes once the group's coordinator has stored it.
 */
public interface WorkQueues {
    /** Creates a group at a place, or changes the settings of an existing one. */
    CompletionStage<Void> configure(
            StoredTopic partition,
            String group,
            GroupSettings settings,
            CursorPosition start,
            String user);

    /**
     * Records that a Kafka client has created a group. For a new group, call this before {@link
     * #configure}, so that no failure leaves it unmarked.
     */
    CompletionStage<Void> markAsKafka(StoredTopic partition, String group, String user);

    /** Makes a waiting worker on each node ask the group's coordinator again. */
    void wakeAllWorkers(StoredTopic partition, String group);

    /** Makes a group continue at a place, and forgets its unfinished entries. */
    CompletionStage<Void> move(StoredTopic partition, String group, CursorPosition to);

    CompletionStage<Void> delete(StoredTopic partition, String group);

    /**
     * Takes stored records and any batches, each after its {@link Receipt}. It waits neither for
     * entries nor for a leader.
     */
    CompletionStage<List<Buffer>> take(WorkQueue queue, TakeOptions options, Requester requester);

    /** One of the queues in which a request waits. */
    interface Source {
        WorkQueue queue();

        /** Calls {@link #take}, and keeps the entries. Attempts in one queue never overlap. */
        CompletionStage<List<Buffer>> attempt();

        /** Receives the reason why this queue cannot be said to be empty. */
        void onRefused(RefusedException refusal);
    }

    /** A request that waits in line with the other workers of each of its queues. */
    interface Wait {
        /**
         * Repeats an attempt in a queue whenever there may be an entry for it.
         *
         * @param attemptsMax how many attempts may be in flight. One that takes very long stops
         *     counting, so its entries may arrive too late, and must then be given back
         * @return completes after {@link #end} or at the timeout, and never fails
         */
        CompletionStage<?> start(List<? extends Source> sources, int attemptsMax, int millisMax);

        /** Starts no further attempts. */
        void end();

        boolean isEnded();

        /** Ends the wait once one of these other queues may have entries, and its own have none. */
        void endIfAnyHasWork(List<WorkQueue> others, int millisMax);
    }

    Wait newWait(Requester requester);

    /** Finishes entries, even if their hold has expired. */
    CompletionStage<Void> acknowledge(WorkQueue queue, List<Receipt> receipts);

    /**
     * Releases entries for redelivery, and returns the receipts of those that were no longer held.
     */
    CompletionStage<List<Receipt>> giveBack(
            WorkQueue queue, List<Receipt> receipts, int delayMillis);

    /** Likewise, with one reason for all. They then count as having failed together. */
    default CompletionStage<List<Receipt>> giveBack(
            WorkQueue queue, List<Receipt> receipts, String reason, int delayMillis) {
        return giveBack(
                queue, receipts.stream().map(one -> one.because(reason)).toList(), delayMillis);
    }

    /** Like {@link #giveBack}, but the entries become dead letters. */
    CompletionStage<List<Receipt>> reject(WorkQueue queue, List<Receipt> receipts);

    /** Like {@link #giveBack}, but holds the entries for this long from now. */
    CompletionStage<List<Receipt>> extend(WorkQueue queue, List<Receipt> receipts, int holdMillis);
}
