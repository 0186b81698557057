package io.walrus.node.security.tls;

import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * One version of a node's {@link TlsFiles}: what the node presents, and whom it trusts. Immutable.
 *
 * <p>With an authority, clients and nodes must present a certificate that it issued, and a node's
 * must name its host. Without one, a node must hold the key of a certificate in this node's own
 * file, where issuers do not count, and clients present nothing.
 */
public final class TlsSettings {

    private static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");
    private static final Duration EXPIRY_WARNING = Duration.ofDays(14);

    private final TlsFiles files;
    private final Certificates chain;
    private final ServerSSLOptions forClients;
    private final ServerSSLOptions forRaftPort;
    private final ClientSSLOptions forPeers;
    private final Instant expiry;
    private final Optional<String> distrust;

    /**
     * @param trusted the contents of the authority's file, or else of the certificate's
     */
    TlsSettings(TlsFiles files, PemKeyCertOptions pair, Certificates chain, Certificates trusted)
            throws IOException {
        boolean hasAuthority = files.authority().isPresent();
        X509TrustManager manager = hasAuthority ? issuedBy(trusted) : pinned(chain, trusted);
        TrustOptions trust = TrustOptions.wrap(manager);
        this.files = files;
        this.chain = chain;
        this.forRaftPort = server(pair).setClientAuth(ClientAuth.REQUIRED).setTrustOptions(trust);
        this.forClients = hasAuthority ? forRaftPort : server(pair);
        this.forPeers =
                new ClientSSLOptions()
                        .setKeyCertOptions(pair)
                        .setTrustOptions(trust)
                        .setHostnameVerificationAlgorithm(hasAuthority ? "HTTPS" : "");
        this.expiry = expiryOf(chain, trusted);
        this.distrust = files.isForNodes() ? distrustOf(manager) : Optional.empty();
    }

    private static ServerSSLOptions server(PemKeyCertOptions pair) {
        var options = new ServerSSLOptions().setKeyCertOptions(pair);
        PROTOCOLS.forEach(options::addEnabledSecureTransportProtocol);
        return options;
    }

    private static X509TrustManager pinned(Certificates chain, Certificates listed) {
        var shared = new ArrayList<>(listed.leaves());
        shared.add(chain.first());
        return new PinnedKeys(shared);
    }

    private static X509TrustManager issuedBy(Certificates authorities) throws IOException {
        try {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (X509Certificate authority : authorities.all()) {
                store.setCertificateEntry("authority-" + store.size(), authority);
            }
            var factory =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            return new ClientCertificates((X509ExtendedTrustManager) factory.getTrustManagers()[0]);
        } catch (GeneralSecurityException unusable) {
            throw new IOException(
                    "--tls-ca: cannot use these certificates: " + unusable.getMessage(), unusable);
        }
    }

    /** An authority that is listed twice, before and after its renewal, lasts until the later. */
    private static Instant expiryOf(Certificates chain, Certificates trusted) {
        X509Certificate last = chain.all().get(chain.all().size() - 1);
        Optional<Instant> ofAuthority =
                trusted.all().stream()
                        .filter(one -> Certificates.hasIssued(one, last))
                        .map(TlsSettings::endOf)
                        .max(Comparator.naturalOrder());
        return Stream.concat(chain.all().stream().map(TlsSettings::endOf), ofAuthority.stream())
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    private static Instant endOf(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    private Optional<String> distrustOf(X509TrustManager manager) {
        X509Certificate[] presented = chain.all().toArray(X509Certificate[]::new);
        try {
            // This is the authentication type of every TLS 1.3 handshake.
            manager.checkServerTrusted(presented, "UNKNOWN");
            manager.checkClientTrusted(presented, "UNKNOWN");
            return Optional.empty();
        } catch (CertificateException refused) {
            return Optional.of(
                    "%s: nodes that trust %s cannot use this certificate, because %s"
                            .formatted(
                                    files.certificate(),
                                    files.authority().orElse(files.certificate()),
                                    reasonOf(refused)));
        }
    }

    private static String reasonOf(CertificateException refused) {
        if (refused.getCause() instanceof CertPathValidatorException invalid
                && (invalid.getReason() == BasicReason.EXPIRED
                        || invalid.getReason() == BasicReason.NOT_YET_VALID)) {
            return "it or one of its issuers is not valid at this time";
        }
        return String.valueOf(refused.getMessage()).contains("key usage")
                ? "its key usage does not allow both serverAuth and clientAuth"
                : "no authority in that file issued it, or an intermediate certificate is missing";
    }

    /** The options of the client, Kafka and HTTP ports. */
    public ServerSSLOptions forClients() {
        return forClients;
    }

    /** Only nodes call the Raft port, so it always requires a certificate. */
    public ServerSSLOptions forRaftPort() {
        return forRaftPort;
    }

    /** The options of connections to other nodes. */
    public ClientSSLOptions forPeers() {
        return forPeers;
    }

    /** When the node's certificate or the first of its issuers expires. */
    public Instant expiry() {
        return expiry;
    }

    /** Returns why the node's own certificate is not valid at that time. */
    public Optional<String> invalidity(Instant now) {
        Instant start = chain.first().getNotBefore().toInstant();
        if (now.isBefore(start)) {
            return Optional.of(
                    "%s: the certificate is not valid before %s, and this machine's clock is earlier"
                            .formatted(files.certificate(), start));
        }
        Instant end = endOf(chain.first());
        return now.isAfter(end)
                ? Optional.of(files.certificate() + ": the certificate expired at " + end)
                : Optional.empty();
    }

    /**
     * Checks that a node can start with these settings, and returns warnings. Shared certificates
     * work among nodes after they expire, and a single node may use an authority for clients only.
     */
    public List<String> checkAtStart(Instant now) throws IOException {
        Optional<String> invalidity = invalidity(now);
        if (invalidity.isPresent() && files.authority().isPresent()) {
            throw new IOException(invalidity.get() + "; use a valid one");
        }
        var warnings = new ArrayList<String>();
        invalidity.ifPresent(why -> warnings.add(why + "; clients may refuse it"));
        distrust.ifPresent(warnings::add);
        if (invalidity.isEmpty() && now.plus(EXPIRY_WARNING).isAfter(expiry)) {
            warnings.add(
                    "%s: the certificate or one of its issuers is valid only until %s; renew it"
                            .formatted(files.certificate(), expiry));
        }
        return warnings;
    }

    /** Checks that these settings have no fault that the ones in use are free of. */
    public void checkAsSuccessorOf(TlsSettings inUse, Instant now) throws IOException {
        boolean isSameCertificate = chain.first().equals(inUse.chain.first());
        Optional<String> fault = invalidity(now).filter(why -> !isSameCertificate);
        if (fault.isEmpty() && inUse.distrust.isEmpty()) {
            fault = distrust;
        }
        if (fault.isPresent()) {
            throw new IOException(fault.get());
        }
    }
}
