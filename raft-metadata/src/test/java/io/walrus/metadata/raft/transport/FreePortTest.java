package io.walrus.metadata.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.raft.RaftMetadata;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class FreePortTest {

    @Test
    void aPortThatIsNotBoundYetIsNotGivenOutAgain() throws IOException {
        var ports = new ArrayList<Integer>();
        for (int i = 0; i < 800; i++) {
            ports.add(RaftMetadata.freePort("127.0.0.1"));
        }
        assertThat(ports).doesNotHaveDuplicates();
    }

    @Test
    void aMemberTakesAPortThatNoOutgoingConnectionIsGiven() throws IOException {
        int port = RaftMetadata.freePort("127.0.0.1");
        assertThat(port).isBetween(FreePort.FIRST, FreePort.LAST);
        try (var socket = new ServerSocket(port, 1, InetAddress.getByName("127.0.0.1"))) {
            assertThat(socket.getLocalPort()).isEqualTo(port);
        }
    }

    @Test
    void anAddressOfAnotherMachineIsToldAsSuch() {
        assertThatThrownBy(() -> RaftMetadata.freePort("192.0.2.1"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("192.0.2.1");
    }
}
