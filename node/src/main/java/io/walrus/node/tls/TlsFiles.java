package io.walrus.node.tls;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.text.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * PEM files: a certificate with its chain, its key, and the trusted authority.
 *
 * <p>Both methods read the files, and block. A file that cannot be used is an {@link IOException}
 * that names it.
 *
 * @param certificate of this node
 * @param key of that certificate, PKCS#8, not encrypted
 * @param authority whose certificates clients must show, and nodes do; without it, clients show
 *     none, and the nodes of a cluster share one certificate and trust that one alone
 */
public record TlsFiles(Path certificate, Path key, Optional<Path> authority) {

    private static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

    /** All of them, to be watched. */
    public List<Path> all() {
        var all = new ArrayList<>(List.of(certificate, key));
        authority.ifPresent(all::add);
        return List.copyOf(all);
    }

    /** For a port: with an authority, a client without a certificate of it is not let in. */
    public ServerSSLOptions forServer() throws IOException {
        var options = new ServerSSLOptions().setKeyCertOptions(keyCertificate());
        PROTOCOLS.forEach(options::addEnabledSecureTransportProtocol);
        if (authority.isPresent()) {
            options.setClientAuth(ClientAuth.REQUIRED).setTrustOptions(trust(authority.get()));
        }
        return options;
    }

    /**
     * For connections to other nodes: with an authority, a node must carry its own name; without,
     * it must carry this very certificate.
     */
    public ClientSSLOptions forPeers() throws IOException {
        return new ClientSSLOptions()
                .setKeyCertOptions(keyCertificate())
                .setTrustOptions(trust(authority.orElse(certificate)))
                .setHostnameVerificationAlgorithm(authority.isPresent() ? "HTTPS" : "");
    }

    private PemKeyCertOptions keyCertificate() throws IOException {
        requireCertificates(certificate);
        byte[] keyBytes = TextFile.readBytes(key);
        var keyText = new String(keyBytes, StandardCharsets.UTF_8);
        if (!keyText.contains("-----BEGIN PRIVATE KEY-----")
                && !keyText.contains("-----BEGIN RSA PRIVATE KEY-----")
                && !keyText.contains("-----BEGIN EC PRIVATE KEY-----")) {
            throw new IOException(
                    key + ": expected an unencrypted private key in PEM format, found none");
        }
        return new PemKeyCertOptions()
                .setCertValue(Buffer.buffer(TextFile.readBytes(certificate)))
                .setKeyValue(Buffer.buffer(keyBytes));
    }

    private static PemTrustOptions trust(Path file) throws IOException {
        requireCertificates(file);
        return new PemTrustOptions().addCertValue(Buffer.buffer(TextFile.readBytes(file)));
    }

    private static void requireCertificates(Path file) throws IOException {
        try {
            var in = new ByteArrayInputStream(TextFile.readBytes(file));
            if (CertificateFactory.getInstance("X.509").generateCertificates(in).isEmpty()) {
                throw new IOException(file + ": expected certificates in PEM format, found none");
            }
        } catch (CertificateException unreadable) {
            throw new IOException(
                    file
                            + ": expected certificates in PEM format, but cannot parse the file: "
                            + unreadable.getMessage(),
                    unreadable);
        }
    }
}
