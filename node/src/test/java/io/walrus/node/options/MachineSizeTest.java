package io.walrus.node.options;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.NodeOptions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pools follow the processors, unless an operator has set them. */
final class MachineSizeTest {

    @ParameterizedTest
    @CsvSource({"1, 1, 2, 4, 32", "2, 1, 2, 4, 32", "16, 12, 12, 8, 64", "64, 48, 12, 32, 256"})
    void defaultsGrowWithTheMachine(
            int processors, int loops, int connections, int workers, long mibPerSecond) {
        var machine = new MachineSize(processors, 0);

        assertThat(machine.eventLoops()).isEqualTo(loops);
        assertThat(machine.replicaConnections()).isEqualTo(connections);
        assertThat(defaultsOf(machine).storageWorkers()).isEqualTo(workers);
        assertThat(defaultsOf(machine).compressionRate()).isEqualTo(mibPerSecond << 20);
    }

    @Test
    void valuesStayAsTheyWereSetEvenIfTheyAreTheDefaultsOfASmallMachine() {
        var machine = new MachineSize(64, MachineSize.parseEventLoops("loops", " 3 "));

        assertThat(machine.eventLoops()).isEqualTo(3);
        NodeOptions set =
                defaultsOf(machine)
                        .with(
                                OptionValues.ofEnvironment(
                                                Map.of(
                                                        "WALRUS_STORAGE_WORKERS",
                                                        "4",
                                                        "WALRUS_COMPRESSION_RATE",
                                                        "32MiB"))
                                        ::applyTo);
        assertThat(set).isEqualTo(NodeOptions.DEFAULTS);
    }

    private static NodeOptions defaultsOf(MachineSize machine) {
        return NodeOptions.DEFAULTS.with(machine.defaults()::applyTo);
    }
}
