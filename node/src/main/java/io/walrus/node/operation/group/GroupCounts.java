package io.walrus.node.operation.group;

/**
 * How a group stands at a time.
 *
 * @param taken entries that workers have
 * @param overdue entries whose worker's time is up, and that nobody has taken again
 * @param returned entries that were given back, or sent back from the dead letters, and that nobody
 *     has taken again
 * @param delayed of the returned entries, those that await their not-before time
 * @param redelivered pending entries that were delivered more than once
 * @param lastDeliveries see {@link Suspects#lastDeliveries}
 * @param deadLetters entries that became dead letters and were neither sent back nor acknowledged
 * @param first the packed place of the first entry that is not done
 * @param firstUndelayed the same, but ignoring delayed entries
 */
record GroupCounts(
        long taken,
        long overdue,
        long returned,
        long delayed,
        long redelivered,
        int lastDeliveries,
        long deadLetters,
        long first,
        long firstUndelayed) {

    /** Looks at every pending entry: a million take some milliseconds. */
    static GroupCounts of(GroupState state, long nowMillis) {
        var count = new Count(state.next());
        state.pending()
                .forEach(
                        (place, due, deliveries, isHeld) -> {
                            count.first = Math.min(count.first, place);
                            if (GroupState.isDelayed(due, deliveries, nowMillis)) {
                                count.delayed++;
                            } else {
                                count.firstUndelayed = Math.min(count.firstUndelayed, place);
                            }
                            count.redelivered += deliveries > 1 ? 1 : 0;
                            if (!isHeld) {
                                count.returned++;
                            } else if (due <= nowMillis || state.suspects().isWaiting(place, due)) {
                                count.overdue++;
                            } else {
                                count.taken++;
                            }
                        });
        return new GroupCounts(
                count.taken,
                count.overdue,
                count.returned,
                count.delayed,
                count.redelivered,
                state.suspects().lastDeliveries(nowMillis),
                state.buried() - state.revived(),
                count.first,
                count.firstUndelayed);
    }

    private static final class Count {
        private long taken;
        private long overdue;
        private long returned;
        private long redelivered;
        private long first;
        private long firstUndelayed;
        private long delayed;

        Count(long first) {
            this.first = first;
            this.firstUndelayed = first;
        }
    }
}
