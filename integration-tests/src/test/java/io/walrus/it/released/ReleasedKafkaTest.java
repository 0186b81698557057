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
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An upgrade of the Kafka library must not drop a request version that a release offered. */
@Tag("slow")
class ReleasedKafkaTest {
    private static final int TIMEOUT_MILLIS = 30_000;

    @Test
    void everyReleasedVersionOfEveryRequestIsOffered(@TempDir Path dir) throws IOException {
        var released = new ArrayList<String>();
        for (String line : Release.V0_2_0.lines("kafka.txt")) {
            String[] cells = line.split(" +");
            released.addAll(
                    versions(cells[0], Integer.parseInt(cells[1]), Integer.parseInt(cells[2])));
        }

        try (JarNode node = JarNode.start(dir, Map.of(), List.of("--kafka-port", "0"))) {
            assertThat(offeredAt(node.process().kafkaPort())).containsAll(released);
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
