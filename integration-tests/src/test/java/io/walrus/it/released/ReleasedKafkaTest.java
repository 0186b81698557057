package io.walrus.it.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka clients keep the request versions and the SCRAM users of each release. */
@Tag("slow")
class ReleasedKafkaTest {
    private static final int TIMEOUT_MILLIS = 30_000;

    @Test
    void releasedVersionsAreOfferedAndReleasedUsersLogIn(@TempDir Path dir) throws Exception {
        var lines = new ArrayList<>(Release.V0_2_0.lines("kafka.txt"));
        lines.addAll(Release.V0_3_0.lines("kafka.txt"));
        lines.addAll(Release.V0_4_0.lines("kafka.txt"));
        lines.addAll(Release.V0_5_0.lines("kafka.txt"));
        lines.addAll(Release.V0_6_0.lines("kafka.txt"));
        var released = new ArrayList<String>();
        for (String line : lines) {
            String[] cells = line.split(" +");
            released.addAll(
                    versions(cells[0], Integer.parseInt(cells[1]), Integer.parseInt(cells[2])));
        }

        List<String> flags =
                List.of(
                        "--kafka-port",
                        "0",
                        "--tokens",
                        Release.V0_3_0.file("tokens.json").toString());
        try (JarNode node = JarNode.start(dir, Map.of("WALRUS_CLUSTER_SECRET", "secret"), flags)) {
            int port = node.process().kafkaPort();
            assertThat(offeredAt(port)).containsAll(released);
            logIn(port, "SCRAM-SHA-256");
            logIn(port, "SCRAM-SHA-512");
        }
    }

    private static void logIn(int port, String mechanism) throws Exception {
        String login =
                ScramLoginModule.class.getName()
                        + " required username=shop password=\"password-of-shop\";";
        try (Admin admin =
                Admin.create(
                        Map.of(
                                "bootstrap.servers",
                                "127.0.0.1:" + port,
                                "security.protocol",
                                "SASL_PLAINTEXT",
                                "sasl.mechanism",
                                mechanism,
                                "sasl.jaas.config",
                                login))) {
            assertThat(admin.describeCluster().nodes().get()).hasSize(1);
        }
    }

    /** Sends version 0 of ApiVersions, which every broker must answer. */
    private static List<String> offeredAt(int port) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            // The version, the correlation id and the length of the client id are all 0.
            var request = ByteBuffer.allocate(14).putInt(10).putShort(ApiKeys.API_VERSIONS.id);
            socket.getOutputStream().write(request.array());

            var reply = new DataInputStream(socket.getInputStream());
            reply.skipNBytes(2L * Integer.BYTES);
            assertThat(reply.readShort()).as("error code").isZero();
            var offered = new ArrayList<String>();
            for (int left = reply.readInt(); left > 0; left--) {
                String name = ApiKeys.forId(reply.readShort()).name();
                offered.addAll(versions(name, reply.readShort(), reply.readShort()));
            }
            return offered;
        }
    }

    private static List<String> versions(String request, int lowest, int highest) {
        return IntStream.rangeClosed(lowest, highest).mapToObj(n -> request + " v" + n).toList();
    }
}
