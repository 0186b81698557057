package io.walrus.cli.input;

import io.walrus.text.TimeSpan;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A time as a person writes it, in the forms that {@code journalctl} and {@code kcat} take.
 *
 * <ul>
 *   <li>so long ago: {@code -90s}, {@code -1h30m}, {@code 10 min ago}
 *   <li>a word: {@code now}, {@code today}, {@code yesterday}
 *   <li>a date, and a time of day if wanted: {@code 2026-03-01}, {@code 2026-03-01 12:30}, {@code
 *       2026-03-01T12:30:00Z}, {@code 12:30:00} for today's; without a zone it is the local one
 *   <li>since 1970: {@code 1772368200}, {@code @1772368200.5}, or in milliseconds
 * </ul>
 */
public final class TimeParser {

    private static final Pattern AGO = Pattern.compile("(?:-(.+)|(.+?)\\s+ago)");
    private static final Pattern SINCE_1970 =
            Pattern.compile("(?:s?@)?([0-9]{10}|[0-9]{13}|[0-9]{16}|[0-9]{19})([.][0-9]{1,9})?");

    /** Times since 1970 have ten digits in seconds until the year 2286, and three more for each. */
    private static final int DIGITS_OF_SECONDS = 10;

    private static final DateTimeFormatter SPOKEN =
            new DateTimeFormatterBuilder()
                    .parseCaseInsensitive()
                    .appendPattern("[uuuu-M-d][uuuu/M/d]['T'][' ']H:mm[:ss]")
                    .optionalStart()
                    .appendFraction(ChronoField.NANO_OF_SECOND, 1, 9, true)
                    .optionalEnd()
                    .appendPattern("[' '][XXX][XX][X][VV]")
                    .toFormatter(Locale.ROOT)
                    .withResolverStyle(ResolverStyle.STRICT);

    private TimeParser() {}

    /** What the text says; empty if it is no time. A time without zone is one of the clock's. */
    public static Optional<Instant> parse(String typed, Clock clock) {
        String text = typed.strip();
        Matcher ago = AGO.matcher(text);
        if (ago.matches()) {
            return TimeSpan.parse(ago.group(1) != null ? ago.group(1) : ago.group(2))
                    .map(span -> clock.instant().minus(span));
        }
        Matcher since1970 = SINCE_1970.matcher(text);
        if (since1970.matches()) {
            return since1970(since1970.group(1), since1970.group(2));
        }
        LocalDate today = LocalDate.now(clock);
        List<Function<String, Instant>> forms =
                List.of(
                        iso -> OffsetDateTime.parse(iso).toInstant(),
                        iso -> LocalDateTime.parse(iso).atZone(clock.getZone()).toInstant(),
                        day -> day(day, today).atStartOfDay(clock.getZone()).toInstant(),
                        time -> spoken(time, clock),
                        time -> timeOfDay(time).atDate(today).atZone(clock.getZone()).toInstant());
        return text.equalsIgnoreCase("now")
                ? Optional.of(clock.instant())
                : forms.stream().flatMap(form -> parsed(form, text).stream()).findFirst();
    }

    /** Parses only a time that means the same instant wherever and whenever it is read. */
    public static Optional<Instant> parseExact(String text) {
        return parsed(Instant::parse, text)
                .or(
                        () -> {
                            Optional<Instant> here =
                                    parse(text, Clock.fixed(Instant.EPOCH, ZoneOffset.UTC));
                            Clock elsewhere =
                                    Clock.fixed(
                                            Instant.EPOCH.plus(Duration.ofDays(2)),
                                            ZoneOffset.ofHours(1));
                            return here.equals(parse(text, elsewhere)) ? here : Optional.empty();
                        });
    }

    /** Whether a record can carry the time, which it stores as milliseconds since 1970. */
    public static boolean fitsRecord(Instant time) {
        return !time.isBefore(Instant.EPOCH) && !time.isAfter(Instant.ofEpochMilli(Long.MAX_VALUE));
    }

    private static Optional<Instant> parsed(Function<String, Instant> form, String text) {
        try {
            return Optional.of(form.apply(text));
        } catch (DateTimeException ofAnotherForm) {
            return Optional.empty();
        }
    }

    private static LocalDate day(String text, LocalDate today) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "today" -> today;
            case "yesterday" -> today.minusDays(1);
            default -> LocalDate.parse(text);
        };
    }

    /** With seconds: 12:30 alone is entry 30 of segment 12. */
    private static LocalTime timeOfDay(String text) {
        if (text.indexOf(':') == text.lastIndexOf(':')) {
            throw new DateTimeException("no seconds: " + text);
        }
        return LocalTime.parse(text);
    }

    private static Instant spoken(String text, Clock clock) {
        TemporalAccessor time =
                SPOKEN.parseBest(text.replace(',', '.'), ZonedDateTime::from, LocalDateTime::from);
        return time instanceof ZonedDateTime zoned
                ? zoned.toInstant()
                : LocalDateTime.from(time).atZone(clock.getZone()).toInstant();
    }

    private static Optional<Instant> since1970(String digits, String fraction) {
        boolean isSeconds = digits.length() == DIGITS_OF_SECONDS;
        if (fraction != null && !isSeconds) {
            return Optional.empty();
        }
        String nanos = digits.substring(DIGITS_OF_SECONDS);
        String all = fraction == null ? nanos : fraction.substring(1);
        return Optional.of(
                Instant.ofEpochSecond(
                        Long.parseLong(digits.substring(0, DIGITS_OF_SECONDS)),
                        Long.parseLong((all + "000000000").substring(0, 9))));
    }
}
