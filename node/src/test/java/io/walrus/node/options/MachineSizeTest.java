package io.walrus.node.options;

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
        assertThat(machine.storageWorkers(NodeOptions.DEFAULTS.storageWorkers()))
                .isEqualTo(workers);
        assertThat(machine.compressionRate(NodeOptions.DEFAULTS.compressionRate()))
                .isEqualTo(mibPerSecond << 20);
    }

    @Test
    void otherValuesStayAsTheyWereSet() {
        var machine = new MachineSize(64, MachineSize.parseEventLoops("loops", " 3 "));

        assertThat(machine.eventLoops()).isEqualTo(3);
        assertThat(machine.storageWorkers(2)).isEqualTo(2);
        assertThat(machine.compressionRate(1_000_000)).isEqualTo(1_000_000);
    }
}
