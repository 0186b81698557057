package io.walrus.bench;

/** What a row has to reach. */
sealed interface Target {
    /** The row's metric, divided by the reference's of the same round: the median of the rounds. */
    record RatioAtLeast(double times) implements Target {}

    /** The same ratio, for a metric that is a cost. */
    record RatioAtMost(double times) implements Target {}

    /** The same, divided by another participant's. It applies only if that one takes part. */
    record RatioToAtLeast(String label, double times) implements Target {}

    record AtLeast(String metric, double value) implements Target {}

    record AtMost(String metric, double value) implements Target {}
}
