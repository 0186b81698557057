package io.walrus.node.assembly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.security.SecurityFiles;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StartFailureTest {

    @Test
    void certificateThatIsNotThereIsNamedByItsFlagAndNotAsADataDirectory() {
        NodeOptions options =
                NodeOptions.fromJson("{\"tlsCert\": \"/none/c.pem\", \"tlsKey\": \"/none/k.pem\"}");

        Throwable failure = catchThrowable(() -> SecurityFiles.check(options));

        assertThat(StartFailure.explain(failure, options))
                .isEqualTo("--tls-cert: cannot read /none/c.pem: no such file");
    }

    @ParameterizedTest
    @CsvSource({"::1, [::1]:8080", "[::1], [::1]:8080", "localhost, localhost:8080"})
    void addressInUseIsShownAsItIsTyped(String host, String shown) {
        NodeOptions options = NodeOptions.DEFAULTS.with(draft -> draft.clientHost = host);

        assertThat(
                        StartFailure.explain(
                                StartFailure.withPortOption(new BindException("in use"), options),
                                options))
                .startsWith("cannot listen on " + shown + ": in use;");
    }

    @ParameterizedTest
    @CsvSource({
        "client, java.net.BindException",
        "raft, io.walrus.metadata.raft.MetadataStartException",
        "http, java.lang.IllegalStateException"
    })
    void embeddedNodeNamesThePortInUseAndItsOption(String port, Class<?> type, @TempDir Path dir)
            throws IOException {
        Vertx vertx = Vertx.vertx();
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var config =
                    new JsonObject()
                            .put("dataDir", dir.toString())
                            .put("clientPort", 0)
                            .put("raftPort", 0)
                            .put(port + "Port", taken.getLocalPort());
            Future<String> deployed =
                    vertx.deployVerticle("walrus:node", new DeploymentOptions().setConfig(config));
            NodeFixture.await(deployed.otherwiseEmpty());

            assertThat(deployed.cause())
                    .isInstanceOf(type)
                    .hasMessageContaining("127.0.0.1:" + taken.getLocalPort())
                    .hasMessageEndingWith(
                            "; stop the process that uses the port, or choose another port with --%1$s-port (option %1$sPort)"
                                    .formatted(port));
            assertThat(StartFailure.explain(deployed.cause(), NodeOptions.DEFAULTS))
                    .isEqualTo(deployed.cause().getMessage());
            assertThat(vertx.deploymentIDs()).isEmpty();
        } finally {
            NodeFixture.await(vertx.close());
        }
    }

    @Test
    void addressOfAnotherMachineIsBlamedOnTheHostOption() {
        assertThat(
                        StartFailure.withPortOption(
                                new BindException("Cannot assign requested address"),
                                NodeOptions.DEFAULTS))
                .hasMessageEndingWith("--client-host (option clientHost)");
    }

    @Test
    void unknownKeyIsRefusedWithItsNameAndWhereToFindTheOthers() {
        assertThatThrownBy(() -> NodeOptions.fromJson("{\"dataDirr\": \"x\"}"))
                .hasMessage(
                        "node options: unknown option 'dataDirr'; did you mean 'dataDir'? 'walrus node --print-config' lists all options");
    }
}
