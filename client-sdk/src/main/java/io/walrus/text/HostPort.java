package io.walrus.text;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A host and a port as people write them: {@code host:port}, {@code host}, {@code [v6]:port},
 * {@code [v6]} and {@code v6}. An IPv6 address has colons of its own, so brackets part it from a
 * port; without them it has none.
 *
 * @param host a name or an address, never in brackets
 * @param port 0: none was named
 */
public record HostPort(String host, int port) {

    private static final int PORT_MAX = 65_535;
    private static final Pattern SCHEME =
            Pattern.compile("([A-Za-z][A-Za-z0-9+.-]*://)([^/?#]*).*");
    private static final Pattern BRACKETED = Pattern.compile("\\[([^\\[\\]]*)](?::(.*))?");
    private static final Pattern NUMERIC = Pattern.compile("([0-9A-Fa-f:][0-9A-Fa-f:.]*)(%.+)?");
    private static final Pattern NAME = Pattern.compile("[^\\s\\[\\]/,:@\\\\]+");

    /**
     * Reads any of the forms.
     *
     * @throws IllegalArgumentException that says what is wrong with it, without the text itself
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
     * Reads the forms where a port must be: there an IPv6 address without brackets ends before the
     * last colon.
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

    /** A host that may stand in brackets, without them. */
    public static String bare(String host) {
        Matcher bracketed = BRACKETED.matcher(host);
        return bracketed.matches() && bracketed.group(2) == null ? bracketed.group(1) : host;
    }

    /** A host as it stands before a port or in a URL: an IPv6 address in brackets. */
    public static String bracketed(String host) {
        return host.indexOf(':') >= 0 && !host.startsWith("[") ? "[" + host + "]" : host;
    }

    /** {@code host:port}, an IPv6 address in brackets. */
    public static String text(String host, int port) {
        return bracketed(host) + ":" + port;
    }

    /** As it is written: with a port only if there is one. */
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
