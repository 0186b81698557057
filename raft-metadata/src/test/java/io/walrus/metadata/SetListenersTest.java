package io.walrus.metadata;

import static io.walrus.metadata.GoldenCommands.applied;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SetListenersTest {
    private static final ListenerAddresses OUTSIDE =
            new ListenerAddresses(Optional.of("h:1"), Optional.of(new KafkaAddress("h", 2)));
    private static final SetListeners SET =
            new SetListeners(1, "s1", 1, Map.of("outside", OUTSIDE));

    private final ClusterMetadata registered =
            applied(
                    applied(ClusterMetadata.EMPTY, new MetadataCommand.FoundCluster("c", 1, 1)),
                    boot(1));

    @Test
    void commandAndStateKeepTheirFormat() throws IOException {
        GoldenCommands.assertMatch("listeners-level-10.jsonl", registered, List.of(SET));
    }

    @Test
    void addressesLastUntilTheyAreReplacedOrTheirNodeIsRemoved() {
        ClusterMetadata restarted = applied(applied(registered, SET), boot(2));

        assertThat(restarted.addressesOf(1, "outside")).isEqualTo(OUTSIDE);
        assertThat(restarted.apply(new SetListeners(1, "s1", 1, Map.of())).outcome())
                .isInstanceOf(Outcome.Refused.class);
        assertThat(applied(restarted, new SetListeners(1, "s1", 2, Map.of())).listeners())
                .isEmpty();
        assertThat(applied(restarted, new MetadataCommand.RemoveNode(1, "s1")).listeners())
                .isEmpty();
    }

    private static MetadataCommand boot(int boot) {
        return new MetadataCommand.RegisterNode(new NodeMetadata(1, "r:1", "c", 1, "s1", boot), "");
    }
}
