package io.walrus.cli.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.cli.cluster.NodeLeaveCommand;
import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.scripted.ScriptedServer;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code WALRUS_ADDR} selects the server of a command that has no {@code --addr}. */
class DefaultAddressTest extends CliAtServer {

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @Test
    void processReadsTheVariable() {
        assertThat(CliStreams.ofProcess(Map.of("WALRUS_ADDR", " a:1 ")).defaultAddress())
                .isEqualTo("a:1");
    }

    @Test
    void fastPathAndFullCommandLineUseIt() {
        log.with("t", "first", "second");

        assertThat(WalrusCommandLine.runPlain(streams(server.address()), new String[] {"get", "t"}))
                .hasValue(0);
        assertThat(runWith(server.address(), "get", "t")).isZero();
        assertThat(out.toString(UTF_8)).isEqualTo("first\nsecond\n");
    }

    @Test
    void flagOverridesIt() {
        log.with("t", "first", "second");
        String[] arguments = {"--addr", server.address(), "get", "t"};

        assertThat(WalrusCommandLine.runPlain(streams("a:b"), arguments)).hasValue(0);
        assertThat(runWith("a:b", arguments)).isZero();
    }

    @Test
    void invalidValueIsRefusedByName() {
        assertThat(WalrusCommandLine.runPlain(streams("a:b"), new String[] {"get", "t"})).isEmpty();
        assertThat(runWith("a:b", "get", "t")).isEqualTo(ExitCode.USAGE);
        assertThat(err.toString(UTF_8)).contains("environment variable WALRUS_ADDR", "a:b");
    }

    @Test
    void listDoesNotChooseTheNodeThatLeaves() {

        String two = server.address() + "," + server.address();

        assertThat(
                        WalrusCommandLine.run(
                                streams(two),
                                new String[] {"leave"},
                                () -> new Object[] {new NodeLeaveCommand()}))
                .isEqualTo(ExitCode.USAGE);
        assertThat(err.toString(UTF_8)).contains("select the node with --addr");
    }

    @Test
    void commandSkipsAListedNodeThatHasLostItsLease() {
        log.with("t", "first");
        var hello = new Reply.Json("{\"lease_expired_millis\":9000}");
        Vertx own = Vertx.vertx();
        try (var cutOff = ScriptedServer.answering(own, request -> hello)) {
            assertThat(runWith(cutOff.address() + "," + server.address(), "get", "t")).isZero();
            assertThat(cutOff.received()).containsOnly(new Command.Hello());
        } finally {
            own.close().await();
        }
    }

    private int runWith(String defaultAddress, String... arguments) {
        return WalrusCommandLine.run(streams(defaultAddress), arguments, () -> new Object[0]);
    }

    private CliStreams streams(String defaultAddress) {
        return new CliStreams(
                InputStream.nullInputStream(),
                out,
                new PrintStream(err, true, UTF_8),
                false,
                false,
                false,
                false,
                UTF_8,
                Path.of("never-written"),
                defaultAddress);
    }
}
