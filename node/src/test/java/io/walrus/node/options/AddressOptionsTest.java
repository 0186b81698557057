package io.walrus.node.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.node.NodeOptions;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which addresses the options of a node accept. */
class AddressOptionsTest {

    @ParameterizedTest
    @ValueSource(strings = {"::1", "[::1]"})
    void aHostMayStandInBracketsAndIsKeptWithout(String host) {
        NodeOptions options =
                with(
                        draft -> {
                            draft.clientHost = host;
                            draft.raftHost = host;
                            draft.httpHost = host;
                        });

        assertThat(options.clientHost()).isEqualTo("::1");
        assertThat(options.raftHost()).isEqualTo("::1");
        assertThat(options.httpHost()).isEqualTo("::1");
    }

    @Test
    void membersToJoinAreKeptWithBrackets() {
        List<String> typed = List.of("[::1]:6000", "::1:6000", " db-1:6000", "127.0.0.1:6000");

        assertThat(with(draft -> draft.join = typed).join())
                .containsExactly("[::1]:6000", "[::1]:6000", "db-1:6000", "127.0.0.1:6000");
    }

    @ParameterizedTest
    @CsvSource({
        "::1, ::1, 0",
        "[::1], ::1, 0",
        "[::1]:6000, ::1, 6000",
        "db-1:6000, db-1, 6000",
        "db-1, db-1, 0"
    })
    void anAdvertisedHostMayHaveAPort(String text, String host, int port) {
        assertThat(Advertised.parse("raft", text, false)).isEqualTo(new Advertised(host, port));
    }

    @Test
    void aPortInAHostIsRefusedWithTheReason() {
        assertThatThrownBy(() -> with(draft -> draft.clientHost = "127.0.0.1:8080"))
                .hasMessage(
                        "client host: expected a host without a port, got '127.0.0.1:8080'; the port"
                                + " is a separate option");
        assertThatThrownBy(() -> with(draft -> draft.join = List.of("http://db-1:6000")))
                .hasMessage(
                        "join: expected host:port, got 'http://db-1:6000'; leave out http:// and write"
                                + " db-1:6000");
    }

    private static NodeOptions with(Consumer<NodeOptions.Draft> change) {
        return NodeOptions.DEFAULTS.with(change);
    }
}
