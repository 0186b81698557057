package io.walrus.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SequenceNumbersTest {
    private final SequenceNumbers numbers = new SequenceNumbers();

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void onlyTheFirstAppendGoesAloneAfterARollover() {
        assertThat(roundTripsFor(4_000)).isEqualTo(12);
        numbers.restart(false);
        numbers.restart(false);
        assertThat(numbers.inFlightMax()).isOne();
        assertThat(roundTripsFor(4_000)).isEqualTo(2);
    }

    @Test
    void startsSlowlyAgainAfterALostReply() {
        roundTripsFor(4_000);
        numbers.restart(true);
        assertThat(roundTripsFor(4_000)).isEqualTo(12);
    }

    private int roundTripsFor(int appends) {
        var append =
                new PendingAppend(
                        new Command.Put("orders", Buffer.buffer("a")),
                        1,
                        0,
                        0,
                        vertx.getOrCreateContext());
        int roundTrips = 0;
        for (int left = appends; left > 0; roundTrips++) {
            for (int room = numbers.inFlightMax(); room > 0 && left > 0; room--, left--) {
                numbers.number(append, 1);
                numbers.stored(append.sent());
            }
        }
        return roundTrips;
    }
}
