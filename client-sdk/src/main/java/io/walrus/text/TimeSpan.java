package io.walrus.text;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats durations such as {@code 500ms}, {@code 1h30m}, {@code 1.5 hours} and {@code 2
 * days 4 h}. The ISO 8601 form, such as {@code PT1H30M}, is also accepted.
 */
public final class TimeSpan {

    private static final Map<String, ChronoUnit> UNITS = new LinkedHashMap<>();

    static {
        put(ChronoUnit.MICROS, "us", "\u00b5s", "\u03bcs", "usec", "microsecond", "microseconds");
        put(ChronoUnit.MILLIS, "ms", "msec", "millis", "millisecond", "milliseconds");
        put(ChronoUnit.SECONDS, "s", "sec", "secs", "second", "seconds");
        put(ChronoUnit.MINUTES, "m", "min", "mins", "minute", "minutes");
        put(ChronoUnit.HOURS, "h", "hr", "hrs", "hour", "hours");
        put(ChronoUnit.DAYS, "d", "day", "days");
        put(ChronoUnit.WEEKS, "w", "week", "weeks");
    }

    private static final Pattern PART =
            Pattern.compile("\\s*([0-9]{1,9})(?:[.]([0-9]{1,9}))?\\s*(\\p{L}+)\\s*");

    /** Where a capital M means months elsewhere, and nobody should get minutes. */
    private static final String MONTHS = "M";

    private TimeSpan() {}

    private static void put(ChronoUnit unit, String... names) {
        for (String name : names) {
            UNITS.put(name, unit);
        }
    }

    /**
     * Returns the duration, or an empty result if the text is not one. A number without a unit is
     * not a duration.
     */
    public static Optional<Duration> parse(String text) {
        if (text.regionMatches(true, 0, "P", 0, 1)) {
            return iso(text);
        }
        Matcher part = PART.matcher(text);
        Duration sum = Duration.ZERO;
        int at = 0;
        while (part.find() && part.start() == at) {
            String name = part.group(3);
            ChronoUnit unit = name.equals(MONTHS) ? null : UNITS.get(name.toLowerCase(Locale.ROOT));
            if (unit == null) {
                return Optional.empty();
            }
            sum = sum.plus(unit.getDuration().multipliedBy(Long.parseLong(part.group(1))));
            sum = sum.plus(fraction(part.group(2), unit));
            at = part.end();
        }
        return at == 0 || at < text.length() ? Optional.empty() : Optional.of(sum);
    }

    /** Formats a duration in the form {@code 1h30m}, with millisecond precision. */
    public static String text(Duration span) {
        var parts = new StringJoiner("").setEmptyValue("0s");
        add(parts, span.toDays(), "d");
        add(parts, span.toHoursPart(), "h");
        add(parts, span.toMinutesPart(), "m");
        add(parts, span.toSecondsPart(), "s");
        add(parts, span.toMillisPart(), "ms");
        return parts.toString();
    }

    private static void add(StringJoiner parts, long amount, String unit) {
        if (amount > 0) {
            parts.add(amount + unit);
        }
    }

    private static Duration fraction(String digits, ChronoUnit unit) {
        if (digits == null) {
            return Duration.ZERO;
        }
        long whole = (long) Math.pow(10, digits.length());
        return unit.getDuration().multipliedBy(Long.parseLong(digits)).dividedBy(whole);
    }

    private static Optional<Duration> iso(String text) {
        try {
            return Optional.of(Duration.parse(text)).filter(span -> !span.isNegative());
        } catch (DateTimeException noSpan) {
            return Optional.empty();
        }
    }
}
