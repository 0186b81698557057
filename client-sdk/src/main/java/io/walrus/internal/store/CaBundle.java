package io.walrus.internal.store;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Trusts the certificate authorities of a PEM file, in addition to those of the JVM. */
final class CaBundle {
    private CaBundle() {}

    static TrustManager[] trustManagers(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            List<Certificate> trusted =
                    new ArrayList<>(
                            CertificateFactory.getInstance("X.509").generateCertificates(in));
            if (trusted.isEmpty()) {
                throw new CertificateException("it is empty");
            }
            for (TrustManager standard : managersOf(null)) {
                if (standard instanceof X509TrustManager x509) {
                    trusted.addAll(List.of(x509.getAcceptedIssuers()));
                }
            }
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (Certificate certificate : trusted) {
                store.setCertificateEntry(String.valueOf(store.size()), certificate);
            }
            return managersOf(store);
        } catch (IOException | GeneralSecurityException unusable) {
            throw new IllegalArgumentException(
                    "AWS_CA_BUNDLE or the profile's ca_bundle must name a file of PEM certificates, but %s cannot be used (%s)"
                            .formatted(file, unusable),
                    unusable);
        }
    }

    private static TrustManager[] managersOf(@Nullable KeyStore store)
            throws GeneralSecurityException {
        var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }
}
