package io.walrus.node.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.NodeOptions;
import io.walrus.node.options.NodeOption;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** The flags of {@code walrus node} and {@code walrus node join}. */
class NodeFlagsTest {

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    static Stream<String> flags() {
        return Arrays.stream(NodeOption.values()).flatMap(option -> option.flags().stream());
    }

    @ParameterizedTest
    @MethodSource("flags")
    void bothCommandsHaveEachFlag(String flag) {
        CommandLine node = node();
        CommandLine join = node.getSubcommands().get("join");
        assertThat(node.getCommandSpec().findOption(flag)).isNotNull();
        assertThat(join.getCommandSpec().findOption(flag)).isNotNull();
    }

    @Test
    void flagsBehindJoinReplaceThoseBeforeIt() {
        NodeOptions options =
                printed("--node-id", "2", "--data-dir", "a", "join", "--data-dir", "b", "x:1,y:2");

        assertThat(options.nodeId()).isEqualTo(2);
        assertThat(options.dataDir()).isEqualTo("b");
        assertThat(options.join()).containsExactly("x:1", "y:2");
    }

    @Test
    void membersGivenTwiceAreRefused() {
        assertThat(node().execute("--join", "a:1", "join", "x:1")).isEqualTo(2);
        assertThat(err.toString(UTF_8)).contains("'join' and --join cannot be used together");
    }

    @Test
    void flagWithoutValueAndRepeatedListAreUnderstood() {
        NodeOptions options = printed("--bootstrap", "--join=a:1,b:2", "--initial-peer=c:3");

        assertThat(options.bootstrap()).isTrue();
        assertThat(options.join()).isEqualTo(List.of("a:1", "b:2", "c:3"));
    }

    @Test
    void timeWithoutAUnitIsRefused() {
        assertThat(node().execute("--busy-poll", "50")).isEqualTo(2);
        assertThat(err.toString(UTF_8))
                .contains("--busy-poll must be 0 or a duration", "250us", "got '50'");
    }

    @Test
    void invalidNumberOfEventLoopsIsRefused() {
        assertThat(node().execute("--event-loops", "-1")).isEqualTo(2);
        assertThat(err.toString(UTF_8))
                .contains("--event-loops must be a number from 1 to 256", "got '-1'");
    }

    private NodeOptions printed(String... flags) {
        var all = new ArrayList<>(List.of("--print-config"));
        all.addAll(List.of(flags));
        assertThat(node().execute(all.toArray(String[]::new))).as(err.toString(UTF_8)).isZero();
        return NodeOptions.fromJson(out.toString(UTF_8));
    }

    private CommandLine node() {
        var output = new PrintStream(out, true, UTF_8);
        var errors = new PrintStream(err, true, UTF_8);
        return NodeCommands.node(
                Map.of(), output, errors, (failure, options) -> failure.getMessage());
    }
}
