package io.walrus.node.segment.tiering;

import io.walrus.node.segment.retention.DueTopics;
import io.walrus.node.task.Ticker;
import java.util.Collections;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Gives each partition that is due one turn before any gets a second. Only one thread at a time may
 * call {@link #next}.
 */
final class PartitionTurns {

    static final long NEVER = Long.MAX_VALUE;

    private final TieringNode node;
    private final Ticker ticker;
    private final DueTopics due = new DueTopics();
    private Iterator<String> round = Collections.emptyIterator();

    /**
     * @param whenDue must call {@link #next} until that returns nothing
     */
    PartitionTurns(TieringNode node, Runnable whenDue) {
        this.node = node;
        this.ticker =
                new Ticker(
                        () -> {
                            whenDue.run();
                            return false;
                        });
    }

    Ticker ticker() {
        return ticker;
    }

    /** Sets the time of a partition's next turn, unless it is already due. */
    void after(String partition, long millis) {
        if (millis == 0) {
            due.add(partition);
            ticker.request();
        } else if (millis != NEVER) {
            // An early turn forgets a deleted partition, and notices a corrected clock.
            long bounded = Math.min(millis, TimeUnit.HOURS.toMillis(1));
            due.beginCheck(partition);
            due.endCheck(partition, node.monotonicMillis() + bounded);
            ticker.requestAfter(bounded);
        }
    }

    /** Removes and returns the partition whose turn it is. */
    Optional<String> next() {
        if (!round.hasNext()) {
            round = due.at(node.monotonicMillis()).iterator();
        }
        if (round.hasNext()) {
            String partition = round.next();
            due.remove(partition);
            return Optional.of(partition);
        }
        long nextMillis = due.nextMillis();
        if (nextMillis != NEVER) {
            ticker.requestAfter(nextMillis - node.monotonicMillis());
        }
        return Optional.empty();
    }
}
