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
import java.util.Optional;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Trusts the certificate authorities of a PEM file, in addition to those of the JVM. */
final class CaBundle {
    private static final System.Logger LOG = System.getLogger(CaBundle.class.getName());

    private CaBundle() {}

    /** Returns nothing for an unusable file, since the setting may be meant for other programs. */
    static Optional<TrustManager[]> trustManagers(Path file) {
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
            return Optional.of(managersOf(store));
        } catch (IOException | GeneralSecurityException unusable) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "AWS_CA_BUNDLE or the profile's ca_bundle must name a file of PEM certificates, but %s cannot be used (%s). Only the JVM's certificate authorities are trusted."
                            .formatted(file, unusable));
            return Optional.empty();
        }
    }

    private static TrustManager[] managersOf(@Nullable KeyStore store)
            throws GeneralSecurityException {
        var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }
}
