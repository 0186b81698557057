package io.walrus.cli.input;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.command.PlaceParser;
import io.walrus.client.Place;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimeParserTest {

    /** {@code 12:30} alone is a place: entry 30 of segment 12. */
    @Test
    void digitsWithAColonAreAPlaceAndNoTime() {
        var place = PlaceParser.parse(null, "--from", "12:30").in(null, "t");

        assertThat(place).isEqualTo(new Place(12, 30));
    }

    private final Clock clock =
            Clock.fixed(Instant.parse("2026-03-01T12:00:00Z"), ZoneId.of("Europe/Berlin"));

    @ParameterizedTest
    @CsvSource({
        "-0s, 2026-03-01T12:00:00Z",
        "-90s, 2026-03-01T11:58:30Z",
        "-10m, 2026-03-01T11:50:00Z",
        "-2h, 2026-03-01T10:00:00Z",
        "-1d, 2026-02-28T12:00:00Z",
        "2026-02-03T04:05:06.5Z, 2026-02-03T04:05:06.5Z",
        "2026-02-03T04:05+02:00, 2026-02-03T02:05:00Z",
        "2026-02-03T04:05, 2026-02-03T03:05:00Z",
        "2026-02-03, 2026-02-02T23:00:00Z",
        "-1h30m, 2026-03-01T10:30:00Z",
        "-10w, 2025-12-21T12:00:00Z",
        "10 minutes ago, 2026-03-01T11:50:00Z",
        "-1.5 hours, 2026-03-01T10:30:00Z",
        "now, 2026-03-01T12:00:00Z",
        "Today, 2026-02-28T23:00:00Z",
        "yesterday, 2026-02-27T23:00:00Z",
        "2026-02-03 21:00, 2026-02-03T20:00:00Z",
        "2026-02-03 9:05:06, 2026-02-03T08:05:06Z",
        "2026/02/03 21:00:00.25, 2026-02-03T20:00:00.250Z",
        "'2026-02-03 21:00:00,25', 2026-02-03T20:00:00.250Z",
        "2026-02-03 21:00Z, 2026-02-03T21:00:00Z",
        "2026-02-03 21:00 UTC, 2026-02-03T21:00:00Z",
        "2026-02-03 21:00:00 +0300, 2026-02-03T18:00:00Z",
        "2026-02-03t21:00:00z, 2026-02-03T21:00:00Z",
        "08:15:30, 2026-03-01T07:15:30Z",
        "1772366400, 2026-03-01T12:00:00Z",
        "@1772366400.5, 2026-03-01T12:00:00.500Z",
        "1772366400123, 2026-03-01T12:00:00.123Z",
        "s@1772366400123, 2026-03-01T12:00:00.123Z"
    })
    void commonFormsOfATimeAreParsed(String text, String time) {
        assertThat(TimeParser.parse(text, clock)).contains(Instant.parse(time));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "-",
                "10m",
                "-m",
                "-10",
                "-10x",
                "-10M",
                "12:30",
                "--10m",
                "2026",
                "2026-02-30",
                "2026-02-30 12:00",
                "01/02/2026",
                "2026-02-03 25:00",
                "ago",
                "1772366400123.5"
            })
    void otherWordsAreNoTime(String text) {
        assertThat(TimeParser.parse(text, clock)).isEmpty();
    }
}
