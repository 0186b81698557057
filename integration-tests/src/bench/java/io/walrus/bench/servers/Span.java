package io.walrus.bench.servers;

/** How long a run takes: a lead-in that does not count, and the measured time. */
record Span(double leadSeconds, double seconds) {
    private static final double NANOS = 1e9;

    /** A started run. */
    record Clock(long beginNanos, long endNanos) {
        /** Whether something that began then counts. */
        boolean counts(long nanos) {
            return nanos - beginNanos >= 0 && nanos - endNanos < 0;
        }
    }

    boolean isWarmUp() {
        return leadSeconds == 0;
    }

    Clock start() {
        long begin = System.nanoTime() + (long) (leadSeconds * NANOS);
        return new Clock(begin, begin + (long) (seconds * NANOS));
    }
}
