package io.walrus.text;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A host with an optional port, written as {@code host:port}, {@code host}, {@code [IPv6]:port},
 * {@code [IPv6]} or {@code IPv6}. An IPv6 address contains colons, so it needs brackets if a port
 * follows.
 *
 * @param host a host name or an IP address, without brackets
 * @param port the port, or 0 if none was given
 */
public record HostPort(String host, int port) {

    private static final int PORT_MAX = 65_535;
    private static final Pattern SCHEME =
            Pattern.compile("([A-Za-z][A-Za-z0-9+.-]*://)([^/?#]*).*");
    private static final Pattern BRACKETED = Pattern.compile("\\[([^\\[\\]]*)](?::(.*))?");
    private static final Pattern NUMERIC = Pattern.compile("([0-9A-Fa-f:][0-9A-Fa-f:.]*)(%.+)?");
    private static final Pattern NAME = Pattern.compile("[^\\s\\[\\]/,:@\\\\]+");

    /**
     * Parses a host with an optional port.
     *
     * @throws IllegalArgumentException if the text is invalid. The message gives only the reason,
     *     so the caller should add the text.
     */
    public static HostPort parse(String text) {
        Matcher scheme = SCHEME.matcher(text);
        if (scheme.matches()) {
            throw new IllegalArgumentException(
                    "leave out " + scheme.group(1) + " and write " + scheme.group(2));
        }
        Matcher bracketed = BRACKETED.matcher(text);
        if (bracketed.matches()) {
            if (!isV6(bracketed.group(1)) && !NAME.matcher(bracketed.group(1)).matches()) {
                throw new IllegalArgumentException("the brackets must contain an IPv6 address");
            }
            String digits = bracketed.group(2);
            return new HostPort(bracketed.group(1), digits == null ? 0 : port(digits));
        }
        if (isV6(text)) {
            return new HostPort(text, 0);
        }
        int colon = text.lastIndexOf(':');
        String host = colon < 0 ? text : text.substring(0, colon);
        if (!isV6(host) && !NAME.matcher(host).matches()) {
            throw new IllegalArgumentException(
                    host.isEmpty()
                            ? "the host is missing"
                            : "the host is not a valid name or IP address");
        }
        return new HostPort(host, colon < 0 ? 0 : port(text.substring(colon + 1)));
    }

    /**
     * Parses a host with a required port. An IPv6 address without brackets is taken to end before
     * the last colon.
     *
     * @throws IllegalArgumentException if the text is invalid or has no port
     */
    public static HostPort parseWithPort(String text) {
        int colon = text.lastIndexOf(':');
        boolean isBareV6 = isV6(text) && colon > 0 && isV6(text.substring(0, colon));
        HostPort parsed =
                isBareV6
                        ? new HostPort(text.substring(0, colon), port(text.substring(colon + 1)))
                        : parse(text);
        if (parsed.port == 0) {
            throw new IllegalArgumentException(
                    isV6(parsed.host)
                            ? "the port is missing; for example, write " + text(parsed.host, 6000)
                            : "the port is missing");
        }
        return parsed;
    }

    /** Returns the host without its brackets, if it has any. */
    public static String bare(String host) {
        Matcher bracketed = BRACKETED.matcher(host);
        return bracketed.matches() && bracketed.group(2) == null ? bracketed.group(1) : host;
    }

    /**
     * Returns the host as it is written before a port or in a URL, with brackets around an IPv6
     * address.
     */
    public static String bracketed(String host) {
        return host.indexOf(':') >= 0 && !host.startsWith("[") ? "[" + host + "]" : host;
    }

    /** Formats an address as {@code host:port}, with brackets around an IPv6 address. */
    public static String text(String host, int port) {
        return bracketed(host) + ":" + port;
    }

    /** Returns the host, followed by the port if there is one. */
    @Override
    public String toString() {
        return port == 0 ? bracketed(host) : text(host, port);
    }

    private static int port(String digits) {
        int port = digits.matches("[0-9]{1,5}") ? Integer.parseInt(digits) : 0;
        if (port < 1 || PORT_MAX < port) {
            throw new IllegalArgumentException("the port must be a number from 1 to " + PORT_MAX);
        }
        return port;
    }

    private static boolean isV6(String host) {
        Matcher numeric = NUMERIC.matcher(host);
        if (host.indexOf(':') < 0 || !numeric.matches()) {
            return false;
        }
        try {
            // Never asks a name service: what has a colon and begins like a number is an address.
            return InetAddress.getByName(numeric.group(1)) != null;
        } catch (UnknownHostException noAddress) {
            return false;
        }
    }
}
