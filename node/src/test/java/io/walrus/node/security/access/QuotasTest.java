package io.walrus.node.security.access;

import static io.walrus.metadata.AccessPolicy.PRODUCE_RATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.task.ManualScheduler;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class QuotasTest {
    private final ManualScheduler clock = new ManualScheduler();
    private AccessPolicy policy = AccessPolicy.NONE;
    private long throttledNanos;
    private int turns;
    private final Quotas quotas = new Quotas(() -> policy, clock, nanos -> throttledNanos += nanos);

    @Test
    void connectionsOfAUserShareTheRateEvenly() {
        limit("alice", 10_000);
        send(open("alice"), 10_001);
        List<QuotaAccount> accounts = List.of(open("alice"), open("alice"));
        long[] sent = new long[2];
        for (int millis = 0; millis < 10_000; millis++) {
            for (int i = 0; i < sent.length; i++) {
                sent[i] += send(accounts.get(i), 500) ? 500 : 0;
            }
            clock.advance(1);
        }
        assertThat(sent).containsExactly(50_000, 50_000);
    }

    @Test
    void defaultAppliesToEachUserWithoutAnOwnLimit() {
        limit(AccessPolicy.DEFAULT_USER, 100);
        limit("carol", 10_000);
        for (String user : List.of("alice", "bob", "carol")) {
            assertThat(send(open(user), 1_000)).isTrue();
            assertThat(send(open(user), 1)).isEqualTo(user.equals("carol"));
            assertThat(quotas.isThrottled(user(user))).isEqualTo(!user.equals("carol"));
        }
    }

    @Test
    void raisedQuotaWakesWaitingConnectionsButNotClosedOnes() {
        limit("alice", 1);
        QuotaAccount waiting = open("alice");
        QuotaAccount closed = open("alice");
        send(waiting, 1_000);
        send(closed, 1);
        send(waiting, 1);
        closed.cancel();
        clock.advance(60_000);
        assertThat(turns).isZero();
        assertThat(throttledNanos).isEqualTo(60_000_000_000L);

        limit("alice", 1_000_000);
        clock.advance(500);
        assertThat(turns).isOne();
        assertThat(send(waiting, 1)).isTrue();
    }

    @Test
    void readsShrinkOnceTheCreditIsUsed() {
        limit("alice", 2_000_000);
        QuotaAccount account = open("alice");
        assertThat(account.readBytesMax()).isEqualTo(250_000);
        send(account, 2_000_000);
        assertThat(account.readBytesMax()).isEqualTo(40_000);
    }

    @Test
    void loweredQuotaDoesNotLengthenAnEarlierDebt() {
        limit("alice", 1_000_000);
        send(open("alice"), 2_000_000);
        limit("alice", 1);
        assertThat(open("alice").waitMillis()).isEqualTo(1_000);
    }

    @Test
    void bucketsAreBoundedAndExistOnlyWhileNeeded() {
        send(open("alice"), 1_000);
        assertThat(clock.isIdle()).isTrue();

        limit(AccessPolicy.DEFAULT_USER, 1_000);
        for (int i = 0; i < Quotas.BUCKETS_MAX + 10; i++) {
            send(open("user" + i), 1);
        }
        assertThat(quotas.bucketCount()).isEqualTo(Quotas.BUCKETS_MAX + 1);
        clock.advance(1_000);
        assertThat(quotas.bucketCount()).isZero();
        assertThat(clock.isIdle()).isTrue();
    }

    @Test
    void mostSpecificQuotaOfAKafkaClientApplies() {
        QuotaAccount account = openKafka("alice", "app");
        long rate = 0;
        for (String key :
                List.of(
                        "client-id:",
                        "client-id:app",
                        "",
                        "client-id::",
                        "client-id:app:",
                        "alice",
                        "client-id::alice",
                        "client-id:app:alice")) {
            rate += 1_000;
            limit(key, (double) rate);

            assertThat(account.creditBytes()).as(key).isEqualTo(rate);
        }
    }

    @Test
    void clientsShareAQuotaOnlyIfTheyAgreeInWhatItNames() {
        limit("client-id:", 100);
        limit("carol", 100);
        send(openKafka("alice", "app"), 1_000);
        send(openKafka("carol", "app"), 1_000);

        assertThat(send(openKafka("bob", "app"), 1)).isFalse();
        assertThat(send(openKafka("alice", "other"), 1)).isTrue();
        assertThat(open("alice").isLimited()).isFalse();
        assertThat(send(openKafka("carol", "other"), 1)).isFalse();
        assertThat(send(open("carol"), 1)).isFalse();
    }

    private QuotaAccount openKafka(String name, String clientId) {
        return quotas.open(PRODUCE_RATE, () -> user(name), () -> clientId, () -> turns++);
    }

    private void limit(String user, double rate) {
        policy =
                policy.with(
                        ChangeAccess.ofQuotas(
                                List.of(
                                        new ChangeAccess.Quota(
                                                user, PRODUCE_RATE, Optional.of(rate)))));
    }

    private QuotaAccount open(String name) {
        return quotas.open(PRODUCE_RATE, () -> user(name), () -> turns++);
    }

    private static Identity user(String name) {
        return new Identity(Identity.Source.METADATA, name, "");
    }

    private static boolean send(QuotaAccount account, int bytes) {
        if (!account.tryTurn(bytes)) {
            return false;
        }
        account.endTurn();
        account.settle(bytes);
        return true;
    }
}
