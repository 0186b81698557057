package io.walrus.node.command.doctor;

import io.walrus.text.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/** Checks whether a node could listen on a port, by listening there for a moment. */
final class PortCheck {

    private PortCheck() {}

    static Finding check(String purpose, String host, int port) {
        String place = purpose + " port " + HostPort.text(host, port);
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getByName(host), port));
            return Finding.ok("ports", place + " is free");
        } catch (IOException taken) {
            return Finding.hurts(
                    "ports",
                    "%s cannot be used: %s; stop the process that uses it, or choose another --%s-port"
                            .formatted(place, taken.getMessage(), purpose));
        }
    }
}
