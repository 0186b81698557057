package io.walrus.client.common;

import io.vertx.core.net.SocketAddress;
import io.walrus.text.HostPort;

/** Reads an address in any form of {@link HostPort}; without a port it has the default one. */
public final class ServerAddress {

    public static final int DEFAULT_PORT = 8080;
    public static final String DEFAULT_ADDRESS = "127.0.0.1:" + DEFAULT_PORT;

    private ServerAddress() {}

    public static SocketAddress parse(String text) {
        try {
            HostPort parsed = HostPort.parse(text);
            int port = parsed.port() == 0 ? DEFAULT_PORT : parsed.port();
            return SocketAddress.inetSocketAddress(port, parsed.host());
        } catch (IllegalArgumentException refused) {
            throw new IllegalArgumentException(
                    "an address must be host or host:port (1-65535), such as "
                            + DEFAULT_ADDRESS
                            + ", got '"
                            + text
                            + "'; "
                            + refused.getMessage(),
                    refused);
        }
    }
}
