package io.walrus.node.security.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Locale;
import java.util.Objects;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Verifies the certificates of clients, and adds the client's address to a refusal. Vert.x reports
 * a failed handshake without its connection.
 */
public final class ClientCertificates extends X509ExtendedTrustManager {

    private static final class Refused extends CertificateException {
        private static final long serialVersionUID = 1;

        private final String host;

        Refused(String host, X509Certificate certificate, CertificateException cause) {
            super(
                    "the certificate of %.200s was refused: %s"
                            .formatted(
                                    certificate.getSubjectX500Principal().getName(),
                                    cause.getMessage()),
                    cause);
            this.host = host;
        }
    }

    private final X509ExtendedTrustManager authorities;

    ClientCertificates(X509ExtendedTrustManager authorities) {
        this.authorities = authorities;
    }

    /**
     * Reports the client's address and the reason, if a handshake has failed because of the
     * client's certificate. The address is empty if the certificate or the proof of its key was
     * missing.
     */
    public static void ifRefused(Throwable failure, BiConsumer<String, String> report) {
        String unproved = null;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String message = String.valueOf(cause.getMessage());
            if (cause instanceof Refused refused) {
                report.accept(refused.host, message);
                return;
            }
            // An alert from the client is about the node's own certificate.
            if (cause instanceof SSLException
                    && message.toLowerCase(Locale.ROOT).contains("certificate")
                    && !message.contains("Received fatal alert")) {
                unproved = message;
            }
        }
        if (unproved != null) {
            report.accept("", "the client proved no certificate: " + unproved);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        try {
            authorities.checkClientTrusted(chain, type, engine);
        } catch (CertificateException untrusted) {
            throw new Refused(
                    Objects.requireNonNullElse(engine.getPeerHost(), ""), chain[0], untrusted);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        authorities.checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        authorities.checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        authorities.checkServerTrusted(chain, type, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        authorities.checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        authorities.checkServerTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.getAcceptedIssuers();
    }
}
