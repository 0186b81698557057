package io.walrus.node.options;

import io.walrus.text.HostPort;

/**
 * An address under which others reach a port of this node, where that is not the one it listens on:
 * behind a forwarded port or another name.
 *
 * @param host empty: the one that is listened on; an IPv6 address without brackets
 * @param port 0: the one that is listened on
 */
public record Advertised(String host, int port) {

    /** Reads {@code host} or {@code host:port}; an empty text is nothing in particular. */
    public static Advertised parse(String what, String text, boolean needsPort) {
        if (text.isEmpty()) {
            return new Advertised("", 0);
        }
        try {
            HostPort parsed = needsPort ? HostPort.parseWithPort(text) : HostPort.parse(text);
            return new Advertised(parsed.host(), parsed.port());
        } catch (IllegalArgumentException refused) {
            throw new IllegalArgumentException(
                    "%s: expected %s, got '%s'; %s"
                            .formatted(
                                    what,
                                    needsPort ? "host:port" : "host or host:port",
                                    text,
                                    refused.getMessage()),
                    refused);
        }
    }

    public String hostOr(String listened) {
        return host.isEmpty() ? listened : host;
    }

    public int portOr(int listened) {
        return port == 0 ? listened : port;
    }

    /** As it is written, an IPv6 address before a port in brackets; empty if it is nothing. */
    public String text() {
        return host.isEmpty() ? "" : new HostPort(host, port).toString();
    }
}
