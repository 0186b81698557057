package io.walrus.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DemandConfirmationsTest {

    private final DemandConfirmations demand = new DemandConfirmations();
    private int confirmed;

    @Test
    void requestConfirmsTheOldestEntriesExceptTheOneInProgress() {
        demand.onRequest(256);
        deliver(256, () -> {});
        assertThat(confirmed).isZero();

        demand.onRequest(192);
        assertThat(confirmed).isEqualTo(191);

        deliver(192, () -> {});
        demand.onRequest(192);
        assertThat(confirmed).isEqualTo(383);
    }

    @Test
    void requestDoesNotConfirmLaterEntries() {
        deliver(2, () -> {});
        demand.onRequest(100);
        deliver(100, () -> {});

        assertThat(confirmed).isOne();
    }

    @Test
    void nothingIsConfirmedAfterACancel() {
        demand.onRequest(Long.MAX_VALUE);
        deliver(3, () -> {});
        deliver(1, demand::onCancel);
        demand.onRequest(10);

        assertThat(confirmed).isEqualTo(3);
    }

    @Test
    void subscriberWithoutAQueueConfirmsItsLastEntryToo() {
        deliver(3, () -> demand.onRequest(1));

        assertThat(confirmed).isEqualTo(3);
    }

    @Test
    void queueOfOneIsNotMistakenForNoQueue() {
        deliver(1, () -> demand.onRequest(1));
        deliver(1, () -> {});
        assertThat(confirmed).isZero();

        demand.onRequest(1);
        deliver(1, () -> demand.onRequest(1));
        assertThat(confirmed).isEqualTo(2);
    }

    @Test
    void largeDemandStaysBelowTheLimitOfTheReader() {
        demand.onRequest(1_000_000);
        deliver(TopicReader.UNCONFIRMED_MAX, () -> {});

        assertThat(confirmed).isOne();
    }

    @Test
    void cancelInsideOnNextConfirmsTheEarlierEntriesEvenAfterARequest() {
        demand.onRequest(5);
        deliver(4, () -> {});
        deliver(
                1,
                () -> {
                    demand.onRequest(1);
                    demand.onCancel();
                });

        assertThat(confirmed).isEqualTo(4);
    }

    @Test
    void cancelFromAnotherThreadDuringOnNextConfirmsNothing() {
        demand.onRequest(5);
        deliver(4, () -> {});
        deliver(1, () -> CompletableFuture.runAsync(demand::onCancel).join());

        assertThat(confirmed).isZero();
    }

    @Test
    void normalEndDoesNotConfirmAKnownQueue() {
        demand.onRequest(8);
        deliver(8, () -> {});
        demand.onRequest(3);
        assertThat(demand.isConfirmedByCompletion()).isFalse();

        deliver(1, demand::onCancel);
        assertThat(confirmed).isEqualTo(2);
    }

    @Test
    void completionConfirmsAQueueThatWasDrained() {
        demand.onRequest(8);
        deliver(8, () -> {});
        demand.onRequest(8);

        assertThat(demand.isConfirmedByCompletion()).isTrue();
    }

    private void deliver(int entries, Runnable onNext) {
        for (int i = 0; i < entries; i++) {
            demand.beforeNext(
                    failure -> {
                        confirmed++;
                        return Future.succeededFuture();
                    });
            onNext.run();
            demand.afterNext(true);
        }
    }
}
