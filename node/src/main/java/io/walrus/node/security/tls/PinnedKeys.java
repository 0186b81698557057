package io.walrus.node.security.tls;

import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.X509TrustManager;

/**
 * Trusts a peer only if it holds the key of one of the given certificates.
 *
 * <p>An ordinary trust store would treat each certificate as an authority, and accept whatever it
 * has issued. Comparing keys also accepts a certificate that was renewed with the same key.
 *
 * <p>The issuer in a full-chain file may be public. The price of pinning is that a renewal with a
 * new key takes several steps.
 */
final class PinnedKeys implements X509TrustManager {

    private final List<PublicKey> keys;

    PinnedKeys(Collection<X509Certificate> certificates) {
        this.keys = certificates.stream().map(X509Certificate::getPublicKey).toList();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        // The handshake proves only the key of the first certificate.
        if (!keys.contains(chain[0].getPublicKey())) {
            throw new CertificateException(
                    "the other node's certificate (%s, expiring %s) is not in this node's --tls-cert file"
                            .formatted(
                                    chain[0].getSubjectX500Principal(),
                                    chain[0].getNotAfter().toInstant()));
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        checkServerTrusted(chain, authType);
    }

    /** With no issuers named, a peer presents its certificate whoever issued it. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
