package io.walrus.client.connection;

import io.walrus.client.common.LoginFailure;
import java.net.ConnectException;
import java.net.UnknownHostException;
import javax.net.ssl.SSLException;

/** Why a server could not be reached, in few words for a person, and what to look at. */
final class ConnectReason {

    private ConnectReason() {}

    static String of(Throwable failure) {
        Throwable tls = tlsFailure(failure);
        if (tls != null) {
            return "the TLS handshake failed: " + tlsReason(tls);
        }
        if (failure instanceof UnknownHostException) {
            return "unknown host";
        }
        // Netty repeats the address behind the message of the system; its cause has the bare one.
        return failure.getCause() instanceof ConnectException bare && bare.getMessage() != null
                ? bare.getMessage()
                : failure.getMessage();
    }

    static String advice(Throwable failure) {
        if (failure instanceof LoginFailure) {
            return "";
        }
        if (failure instanceof UnknownHostException) {
            return "; check the spelling, and that DNS or /etc/hosts resolves it on this machine";
        }
        return tlsFailure(failure) == null
                ? "; is a node running there?"
                : "; check that the server uses TLS, and that its certificate is trusted and matches"
                        + " the host name";
    }

    /** The deepest cause has the certificate's fault; those around it say that there is one. */
    private static String tlsReason(Throwable tls) {
        Throwable deepest = tls;
        while (deepest.getCause() != null) {
            deepest = deepest.getCause();
        }
        String message = deepest.getMessage() == null ? deepest.toString() : deepest.getMessage();
        // All that came follows, as hex.
        return message.startsWith("not an SSL/TLS record")
                ? "the server does not use TLS"
                : message;
    }

    private static Throwable tlsFailure(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SSLException) {
                return cause;
            }
        }
        return null;
    }
}
