package io.walrus.cli.input;

import io.walrus.text.TimeSpan;
import java.time.Duration;
import picocli.CommandLine;

/** Reads what {@link TimeSpan} reads; a number alone is seconds. */
public final class DurationConverter implements CommandLine.ITypeConverter<Duration> {

    @Override
    public Duration convert(String text) {
        if (text.matches("[0-9]{1,9}")) {
            return Duration.ofSeconds(Long.parseLong(text));
        }
        return TimeSpan.parse(text)
                .orElseThrow(
                        () ->
                                new CommandLine.TypeConversionException(
                                        "expected a duration with a unit (ms, s, m, h or d), such as 500ms, 10s or 1h30m, got '"
                                                + text
                                                + "'"));
    }
}
