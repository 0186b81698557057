package io.walrus.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class PartitionLeadersTest {

    private static final Partition FIRST = Partition.of("t");

    private final List<Promise<Reply>> lookups = new ArrayList<>();
    private long seconds;
    private final PartitionLeaders leaders =
            new PartitionLeaders(
                    question -> Future.future(lookups::add),
                    () -> TimeUnit.SECONDS.toNanos(seconds));

    @Test
    void followsALeaderWithoutWaitingForItsLookups() {
        assertThat(leaders.of(FIRST)).isEqualTo(PartitionLeaders.UNKNOWN);
        lookups.get(0).complete(new Reply.Json("{\"leader_node\":2}"));
        assertThat(leaders.of(FIRST)).isEqualTo(2);
        assertThat(lookups).hasSize(1);

        seconds += 2;
        assertThat(leaders.of(FIRST)).isEqualTo(2);
        lookups.get(1).complete(new Reply.Json("{\"leader_node\":3}"));
        assertThat(leaders.of(FIRST)).isEqualTo(3);

        seconds += 60;
        assertThat(leaders.of(FIRST)).isEqualTo(PartitionLeaders.UNKNOWN);
    }

    @Test
    void limitsTheLookupsInFlight() {
        for (int i = 0; i < 100; i++) {
            leaders.of(new Partition("t", i));
        }
        assertThat(lookups).hasSize(32);
    }
}
