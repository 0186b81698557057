package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.TieringCommand.ChangeOwner;
import io.walrus.metadata.TieringCommand.RenewClaim;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StoreClaimsTest {
    private static final SegmentId FIRST = new SegmentId("a", 1);

    private final TieredState state = new TieredState();

    @Test
    void eachNumberGetsOneTokenAndOnlyTheLatestAreKept() {
        for (int number = 1; number <= 100; number++) {
            state.apply(new RenewClaim("o", number, "t" + number));
        }

        assertThat(state.tiering().claims().tokens()).hasSize(16).endsWith("t100");
        assertThat(state.view.refusalOf(new RenewClaim("o", 100, "rival"))).isPresent();
        assertThat(state.view.refusalOf(new RenewClaim("former", 101, "late"))).isPresent();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void deletionsAreHeldOnceMostMembersHaveMoved(boolean hasClaimedBefore) {
        state.apply(state.roll("a", 2));
        state.apply(state.begin(FIRST, "o/1"), TieredState.publish(FIRST, "o/1"), move(1));
        if (hasClaimedBefore) {
            assertThat(renew().deletesFrom()).isZero();
        }

        state.apply(move(2), move(3));

        long deletesFrom = renew().deletesFrom();
        assertThat(deletesFrom).isGreaterThan(8_000);
        assertThat(renew().deletesFrom()).isEqualTo(deletesFrom);
    }

    @Test
    void newOwnerRevokesTheRunningUploads() {
        state.apply(state.roll("a", 2), new RenewClaim("o", 1, "t"));
        var change = new ChangeOwner("o", "p", false);

        state.apply(state.begin(FIRST, "o/1"), change, change);

        assertThat(state.tiering().formerOwners()).containsExactly("o");
        assertThat(state.tiering().revoked()).containsOnlyKeys("o/1");
        assertThat(state.tiering().garbage()).isEmpty();
        assertThat(state.tiering().claims()).isEqualTo(StoreClaims.NONE);
        assertThat(state.view.refusalOf(new ChangeOwner("o", "q", true))).isPresent();
    }

    @Test
    void uncheckedUploadDoesNotReplaceTheLastReplica() {
        state.apply(state.roll("a", 2));
        state.apply(state.begin(FIRST, "o/1"), TieredState.publish(FIRST, "o/1"));
        var retire = new MetadataCommand.RetireNode(1, "s1");
        assertThat(state.view.onlyAt(1, "s1")).containsExactly(FIRST);
        assertThat(state.view.refusalOf(retire)).as("as in 0.4.0").isEmpty();

        renew();
        assertThat(state.view.refusalOf(retire)).isPresent();

        state.apply(new TieringCommand.Offload(FIRST, "o/1"), retire);
    }

    @Test
    void formatMatchesTheGoldenFile() throws IOException {
        GoldenCommands.assertMatch(
                "claims-level-11.jsonl",
                state.view,
                List.of(
                        new MetadataCommand.DeleteTopic("a", state.topic("a").id()),
                        new ChangeOwner("o", "p", true),
                        new RenewClaim("p", 1, "t")));
    }

    private StoreClaims renew() {
        state.apply(new RenewClaim("o", state.tiering().claims().number() + 1, "t"));
        return state.tiering().claims();
    }

    private static MetadataCommand move(int id) {
        return new MetadataCommand.RegisterNode(
                new NodeMetadata(id, "other:" + id, "other", 8080, "s" + id, 2, "h:" + id), "");
    }
}
