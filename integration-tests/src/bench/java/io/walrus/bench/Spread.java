package io.walrus.bench;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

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

    public Spread inverted() {
        return new Spread(1 / max, 1 / median, 1 / min);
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
