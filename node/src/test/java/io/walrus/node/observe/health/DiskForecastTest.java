package io.walrus.node.observe.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class DiskForecastTest {

    private static final long GIB = 1L << 30;
    private static final long HOUR = 3_600_000;

    private final DiskForecast forecast = new DiskForecast();

    @Test
    void nothingIsSaidBeforeHalfAnHour() {
        forecast.add(0, 10 * GIB, GIB);
        forecast.add(HOUR / 2 - 1, 9 * GIB, 2 * GIB);
        assertThat(forecast.outlook()).isEmpty();
    }

    @Test
    void rateOfTheLastDayTellsWhenTheDiskIsFullAndWhatToSet() {
        forecast.add(0, 100 * GIB, 0);
        for (int hour = 24; hour <= 48; hour++) {
            forecast.add(hour * HOUR, (72 - hour) * GIB, hour * GIB);
        }
        DiskOutlook outlook = forecast.outlook().orElseThrow();
        assertThat(outlook).isEqualTo(new DiskOutlook(24 * GIB, 48 * GIB, 24 * GIB));
        assertThat(outlook.untilFull()).contains(Duration.ofDays(1));
        assertThat(outlook.sentence())
                .contains(
                        "the disk will be full in 24 hours at the current rate of 24 GiB a day; 'walrus"
                                + " cluster retention --keep-age 2d' keeps only as much as fits (add"
                                + " --dry-run to see what it would remove)");
    }

    @Test
    void diskThatDoesNotFillUpOrHasMonthsIsNotSpokenOf() {
        assertThat(new DiskOutlook(GIB, GIB, 0).sentence()).isEmpty();
        assertThat(new DiskOutlook(GIB, GIB, -GIB).sentence()).isEmpty();
        assertThat(new DiskOutlook(30 * GIB, 0, GIB).sentence()).isEmpty();
        assertThat(new DiskOutlook(29 * GIB, 0, GIB).sentence()).isPresent();
    }
}
