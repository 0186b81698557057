package io.walrus.node.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.node.NodeOptions;
import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rows of {@link NodeOption} and the public {@link NodeOptions} describe the same options. */
class NodeOptionRowsTest {

    @Test
    void eachRowHasAComponentAndAFieldOfTheDraft() {
        var components = new LinkedHashMap<String, Class<?>>();
        for (RecordComponent component : NodeOptions.class.getRecordComponents()) {
            components.put(component.getName(), component.getType());
        }
        assertThat(Arrays.stream(NodeOption.values()).map(NodeOption::key))
                .containsExactlyInAnyOrderElementsOf(components.keySet());
        assertThat(Arrays.stream(NodeOptions.Draft.class.getFields()))
                .hasSameSizeAs(components.keySet())
                .allSatisfy(
                        (Field field) ->
                                assertThat(components)
                                        .containsEntry(field.getName(), field.getType()));
    }

    @ParameterizedTest
    @CsvSource({
        "NODE_ID, 0, 1",
        "CLIENT_PORT, -2, -1",
        "CLIENT_PORT, 65536, 65535",
        "HTTP_PORT, -2, -1",
        "HTTP_PORT, 65536, 65535",
        "RAFT_PORT, -1, 0",
        "RAFT_PORT, 65536, 65535",
        "TOPICS_MAX, 0, 1",
        "SEGMENT_ENTRIES_MAX, 0, 1",
        "SEGMENT_BYTES_MAX, 0, 1",
        "MONITOR_MILLIS, 9, 10",
        "RPC_TIMEOUT_MILLIS, 0, 1"
    })
    void valuesOutsideTheRangeAreRefused(NodeOption option, long outside, long inside) {
        assertThat(with(option, inside)).isNotNull();
        assertThatThrownBy(() -> with(option, outside))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("expected")
                .hasMessageEndingWith("got " + outside);
    }

    /** Fails for a row with a range that the constructor of {@link NodeOptions} does not check. */
    @Test
    void eachRangeIsChecked() {
        assertThat(NodeOption.values())
                .filteredOn(option -> option.min() != Long.MIN_VALUE)
                .hasSizeGreaterThan(5)
                .allSatisfy(
                        option ->
                                assertThatThrownBy(() -> with(option, option.min() - 1))
                                        .isInstanceOf(IllegalArgumentException.class));
    }

    private static NodeOptions with(NodeOption option, long value) {
        return NodeOptions.DEFAULTS.with(
                draft -> OptionValues.of(Map.of(option, value)).applyTo(draft));
    }

    @Test
    void environmentSetsTheValuesOfItsVariables() {
        OptionValues values =
                OptionValues.ofEnvironment(
                        Map.of("WALRUS_MONITOR_CHECK_MS", " 20 ", "WALRUS_DATA_DIR", " ", "", "x"));

        assertThat(values.values()).isEqualTo(Map.of(NodeOption.MONITOR_MILLIS, 20L));
    }

    @ParameterizedTest
    @CsvSource({"9", "many"})
    void environmentVariableOutOfRangeIsRefusedWithItsName(String value) {
        assertThatThrownBy(
                        () -> OptionValues.ofEnvironment(Map.of("WALRUS_MONITOR_CHECK_MS", value)))
                .hasMessage(
                        "environment variable WALRUS_MONITOR_CHECK_MS must be a number that is at"
                                + " least 10, got '"
                                + value
                                + "'");
    }
}
