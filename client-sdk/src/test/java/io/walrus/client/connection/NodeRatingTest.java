package io.walrus.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.NodeGreeting;
import org.junit.jupiter.api.Test;

final class NodeRatingTest {

    private final NodeRating fast = after(1, 1, 1);

    @Test
    void slowOrLossyLinkIsWorse() {
        assertThat(after(300, 300, 300).hasWorseLinkThan(fast)).isTrue();
        assertThat(after(210, 1, 420, 1, 210).hasWorseLinkThan(fast)).isTrue();
    }

    @Test
    void oneStallEqualSlownessAndSmallDelaysMoveNothing() {
        assertThat(after(1, 1, 3_000, 1).isWorseThan(fast)).isFalse();
        assertThat(after(300, 300, 300).isWorseThan(after(200, 200, 200))).isFalse();
        assertThat(after(40, 40, 40).isWorseThan(fast)).isFalse();
    }

    @Test
    void silentNodeIsWorseButOneThatRefusesAConnectionIsNot() {
        NodeRating rating = after(1);
        rating.onFailure(false);
        assertThat(rating.isWorseThan(fast)).isFalse();
        rating.onFailure(true);
        assertThat(rating.hasWorseLinkThan(fast)).isTrue();
        assertThat(rating.isWorseThan(rating)).isFalse();
    }

    @Test
    void nodeRecoversOnlyAfterFiveGoodChecks() {
        assertThat(after(300, 1, 1, 1, 1).isAsGoodAs(fast)).isFalse();
        assertThat(after(300, 1, 1, 1, 1, 1).isAsGoodAs(fast)).isTrue();
    }

    @Test
    void sickNodeEventuallyServesWhatItCannotHandOver() {
        NodeRating rating = after();
        for (int i = 1; i <= 16; i++) {
            rating.onAnswer(new NodeGreeting("c", 0, true), 1);
            assertThat(rating.isHandingOver()).isEqualTo(i < 16);
            assertThat(rating.isWorseThan(fast)).isTrue();
        }
    }

    private static NodeRating after(long... roundTripsMillis) {
        var rating = new NodeRating();
        for (long millis : roundTripsMillis) {
            rating.onAnswer(new NodeGreeting("c", 0, false), millis);
        }
        return rating;
    }
}
