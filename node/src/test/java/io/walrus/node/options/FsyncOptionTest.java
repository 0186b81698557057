package io.walrus.node.options;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.NodeOptions;
import io.walrus.wal.FsyncPolicy;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FsyncOptionTest {

    @ParameterizedTest
    @CsvSource({
        "5ms, 5",
        "1s, 1000",
        "window:5ms, window:5",
        "window:0.5s, window:500",
        "Each, each"
    })
    void theTimeBetweenSyncsMayHaveAUnit(String withUnit, String millis) {
        assertThat(fsync(withUnit)).isEqualTo(fsync(millis));
    }

    private static FsyncPolicy fsync(String text) {
        return OptionRules.parseFsync(
                NodeOptions.DEFAULTS.with(draft -> draft.fsync = text).fsync());
    }
}
