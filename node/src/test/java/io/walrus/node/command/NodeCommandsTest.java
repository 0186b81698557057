package io.walrus.node.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class NodeCommandsTest {

    @ParameterizedTest
    @ValueSource(strings = {"node", "node --data-dir d --bootstrap --client-port=0"})
    void startingANodeBuildsNoSubcommand(String line) {
        assertThat(subcommandsFor(line)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "node --help",
                "node --bootstrap -h",
                "node drian",
                "node --node-id 2 join a:1"
            })
    void helpAndOtherWordsNeedTheSubcommands(String line) {
        assertThat(subcommandsFor(line)).contains("drain", "join", "recover");
    }

    @Test
    void noSubcommandIsMistakenForTheValueOfAnOption() {
        assertThat(subcommandsFor("node --help"))
                .allSatisfy(
                        name ->
                                assertThat(subcommandsFor("node --data-dir " + name))
                                        .contains(name));
    }

    private static Set<String> subcommandsFor(String line) {
        Object node =
                NodeCommands.nodeFor(
                        line.split(" "),
                        Map.of(),
                        System.out,
                        System.err,
                        (failure, options) -> "");
        return ((CommandLine) node).getSubcommands().keySet();
    }
}
