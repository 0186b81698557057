package io.walrus.node.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.options.NodeOption;
import io.walrus.node.options.OptionValues;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** A value means the same in a flag as in a variable, and therefore as in JSON. */
final class OptionFlagsTest {

    static Stream<NodeOption> optionsWithAValue() {
        return Stream.of(NodeOption.values()).filter(option -> !option.valueLabel().isEmpty());
    }

    @ParameterizedTest
    @MethodSource("optionsWithAValue")
    void flagAndVariableAgree(NodeOption option) {
        String text =
                switch (option.kind()) {
                    case NUMBER, PORT -> "3";
                    case BYTES -> "1.5 MiB";
                    case MILLIS -> "1m30s";
                    case SWITCH -> "FALSE";
                    case TEXT, PATH, LIST -> "a:1,b:2";
                };
        CommandSpec command = new OptionFlags().transform(CommandSpec.create());

        new CommandLine(command).parseArgs(option.flags().get(0), text);

        var variable = OptionValues.ofEnvironment(Map.of(option.variables().get(0), text));
        assertThat(OptionFlags.given(command).values()).hasToString(variable.values().toString());
    }
}
