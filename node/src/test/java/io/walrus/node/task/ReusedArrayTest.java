package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ReusedArrayTest {
    private final AtomicLong room = new AtomicLong(1_000);
    private final ReusedArray first = new ReusedArray(room);
    private final ReusedArray second = new ReusedArray(room);

    @Test
    void onlyArraysWithinThePlanSurviveACollection() {
        first.atLeast(600);
        second.atLeast(600);

        awaitCollection(second);

        assertThat(first.latest()).hasSize(600);
        assertThat(second.atLeast(600)).hasSize(600);
    }

    @Test
    void arrayBeyondThePlanIsReusedWhileItExists() {
        byte[] array = first.atLeast(2_000);

        assertThat(first.atLeast(1_500)).isSameAs(array);
        assertThat(room).hasValue(1_000);
    }

    @Test
    void largerArrayTakesOverTheRoomOfItsPredecessor() {
        first.atLeast(600);
        first.atLeast(900);

        assertThat(room).hasValue(100);
    }

    @Test
    void arrayThatOutgrowsThePlanReleasesItsRoom() {
        first.atLeast(600);
        first.atLeast(1_001);

        assertThat(room).hasValue(1_000);
        awaitCollection(first);
    }

    private static void awaitCollection(ReusedArray array) {
        await().until(
                        () -> {
                            System.gc();
                            return array.latest() == null;
                        });
    }
}
