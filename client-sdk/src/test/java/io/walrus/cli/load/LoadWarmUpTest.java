package io.walrus.cli.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The warm-up of {@code walrus bench} needs no node. */
class LoadWarmUpTest {
    @ParameterizedTest
    @CsvSource({"true, 1", "false, 1", "false, 10"})
    void everyKindOfLoadIsAnswered(boolean isPut, int batch) {
        Vertx vertx = Vertx.vertx();
        var options = new LoadOptions("t", 5, 10, 100, batch, 0, LoadOptions.UNLIMITED, 20, true);
        try {
            LoadReport report =
                    LoadWarmUp.run(vertx, options, isPut ? Load::put : Load::get).await();

            assertThat(report.lastFailure()).isEmpty();
            assertThat(report.entries()).isEqualTo(20);
        } finally {
            vertx.close().await();
        }
    }
}
