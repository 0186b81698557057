package io.walrus.client;

import io.vertx.core.net.SocketAddress;
import io.walrus.text.HostPort;

/** Reads an address in any form of {@link HostPort}; without a port it has the default one. */
final class ServerAddress {

    private ServerAddress() {}

    static SocketAddress parse(String text) {
        try {
            HostPort parsed = HostPort.parse(text);
            int port = parsed.port() == 0 ? WalrusClientOptions.DEFAULT_PORT : parsed.port();
            return SocketAddress.inetSocketAddress(port, parsed.host());
        } catch (IllegalArgumentException refused) {
            throw new IllegalArgumentException(
                    "an address must be host or host:port (1-65535), such as "
                            + WalrusClientOptions.DEFAULT_ADDRESS
                            + ", got '"
                            + text
                            + "'; "
                            + refused.getMessage(),
                    refused);
        }
    }
}
