package io.walrus.node.security.access;

import io.walrus.node.options.LoginMethod;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.Set;

/**
 * Where a connection comes from.
 *
 * @param listener the name of the listener that accepted it, which is empty for the default one
 * @param methods the logins that the listener accepts
 * @param host the client's IP address
 * @param certificate the client's certificate, if the listener has verified one
 */
public record Origin(
        String listener,
        Set<LoginMethod> methods,
        String host,
        Optional<X509Certificate> certificate) {

    /** Returns the origin of a client that uses the default listener without a certificate. */
    public static Origin of(String host) {
        return new Origin("", LoginMethod.DEFAULTS, host, Optional.empty());
    }
}
