package io.walrus.bench;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** The smallest, the middle and the largest of some numbers. */
public record Spread(double min, double median, double max) {
    public static Spread of(List<Double> numbers) {
        return of(numbers.stream().mapToDouble(Double::doubleValue).toArray());
    }

    /**
     * If a round failed and is NaN, so is the result, because the other rounds would flatter it.
     */
    public static Spread of(double[] numbers) {
        if (numbers.length == 0 || Arrays.stream(numbers).anyMatch(Double::isNaN)) {
            return new Spread(Double.NaN, Double.NaN, Double.NaN);
        }
        double[] sorted = numbers.clone();
        Arrays.sort(sorted);
        int middle = sorted.length / 2;
        double median =
                sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
        return new Spread(sorted[0], median, sorted[sorted.length - 1]);
    }

    /** Divides within each round, so that a slow minute of the machine affects both sides. */
    public static Spread ofRatios(List<Double> ours, List<Double> theirs) {
        return of(
                IntStream.range(0, Math.min(ours.size(), theirs.size()))
                        .mapToDouble(round -> ours.get(round) / theirs.get(round))
                        .toArray());
    }

    /**
     * Returns "median (min–max)" with each number in this format, or a dash if there is no result.
     */
    public String text(String format) {
        return Double.isNaN(median)
                ? "–"
                : String.format(
                        Locale.ROOT, format + " (" + format + "–" + format + ")", median, min, max);
    }
}
