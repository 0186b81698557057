package io.walrus.it.history;

import java.util.List;

/** What the test itself did to the cluster, in the order of the calls around it. */
public sealed interface Mark {
    long stamp();

    /** Returns the stamp of the first {@link MustWork} after a stamp, or {@link Call#NEVER}. */
    static long mustWorkAfter(List<Mark> marks, long stamp) {
        return marks.stream()
                .filter(mark -> mark instanceof MustWork && mark.stamp() > stamp)
                .mapToLong(Mark::stamp)
                .min()
                .orElse(Call.NEVER);
    }

    /** From here on calls may fail or stay unanswered; what is answered must still be true. */
    record FaultBegins(long stamp, String fault) implements Mark {}

    /**
     * Healed, and the time that the cluster is given to recover is over: from here on all calls
     * succeed.
     */
    record MustWork(long stamp, String fault) implements Mark {}
}
