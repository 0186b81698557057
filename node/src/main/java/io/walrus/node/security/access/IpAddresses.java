package io.walrus.node.security.access;

import io.walrus.text.HostPort;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads IP addresses without asking a name service. */
public final class IpAddresses {
    private static final String OCTET = "(25[0-5]|2[0-4][0-9]|[01]?[0-9]?[0-9])";
    private static final Pattern V4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");

    private IpAddresses() {}

    /** Returns an address in the form in which connections report it, and other text unchanged. */
    public static String normalized(String host) {
        return parse(host).map(InetAddress::getHostAddress).orElse(host);
    }

    public static boolean isAddress(String host) {
        return parse(host).isPresent();
    }

    @SuppressWarnings("AddressSelection") // A literal has only one address.
    private static Optional<InetAddress> parse(String host) {
        if (!host.contains(":") && !V4.matcher(host).matches()) {
            return Optional.empty();
        }
        try {
            // The JDK never looks up text in brackets.
            return Optional.of(InetAddress.getByName(HostPort.bracketed(host)));
        } catch (UnknownHostException notAnAddress) {
            return Optional.empty();
        }
    }
}
