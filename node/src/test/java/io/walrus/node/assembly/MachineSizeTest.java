package io.walrus.node.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.NodeOptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pools follow the processors, unless an operator has set them. */
final class MachineSizeTest {

    @ParameterizedTest
    @CsvSource({"1, 1, 2, 4, 32", "2, 1, 2, 4, 32", "16, 12, 12, 8, 64", "64, 48, 12, 32, 128"})
    void defaultsGrowWithTheMachine(
            int processors, int loops, int connections, int workers, long mibPerSecond) {
        var machine = new MachineSize(processors, 0);

        assertThat(machine.eventLoops()).isEqualTo(loops);
        assertThat(machine.replicaConnections()).isEqualTo(connections);
        assertThat(machine.storageWorkers(NodeOptions.DEFAULTS)).isEqualTo(workers);
        assertThat(machine.compressionRate(NodeOptions.DEFAULTS)).isEqualTo(mibPerSecond << 20);
    }

    @Test
    void otherValuesStayAsTheyWereSet() {
        var machine = new MachineSize(64, MachineSize.parseEventLoops("loops", " 3 "));
        NodeOptions options =
                NodeOptions.DEFAULTS.with(
                        draft -> {
                            draft.storageWorkers = 2;
                            draft.compressionRate = 1_000_000;
                        });

        assertThat(machine.eventLoops()).isEqualTo(3);
        assertThat(machine.storageWorkers(options)).isEqualTo(2);
        assertThat(machine.compressionRate(options)).isEqualTo(1_000_000);
    }
}
