package io.walrus.node.security.tls;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.PemKeyCertOptions;
import io.walrus.text.TextFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.X509KeyManager;

/**
 * The PEM files of a node.
 *
 * @param certificate this node's certificate and its issuers; without an authority, also any other
 *     certificates that nodes may present, as during a renewal
 * @param key the unencrypted key of this node's certificate
 * @param authority the issuers of the certificates that clients and nodes must present
 * @param isForNodes whether nodes present the certificate to each other, and not only to clients
 */
public record TlsFiles(Path certificate, Path key, Optional<Path> authority, boolean isForNodes) {

    private static final Pattern KEY = Pattern.compile("-----BEGIN (RSA |EC )?PRIVATE KEY-----");

    /** The JDK refuses every handshake with a shorter key. */
    private static final int RSA_BITS_MIN = 1024;

    /**
     * Reads each file once, and blocks.
     *
     * @throws IOException if no handshake could succeed with these files; it names the file
     */
    public TlsSettings read() throws IOException {
        Certificates listed = Certificates.read(certificate);
        Buffer keyPem = readKey();
        Certificates chain = listed.chainOf(ownerOf(keyPem, listed));
        return new TlsSettings(
                this,
                pairOf(keyPem, chain),
                chain,
                authority.isPresent() ? Certificates.read(authority.get()) : listed);
    }

    private Buffer readKey() throws IOException {
        byte[] bytes = TextFile.readBytes(key);
        var text = new String(bytes, StandardCharsets.ISO_8859_1);
        if (text.contains("ENCRYPTED PRIVATE KEY") || text.contains("Proc-Type: 4,ENCRYPTED")) {
            throw new IOException(
                    key
                            + ": expected an unencrypted private key, found an encrypted one;"
                            + " decrypt it with 'openssl pkey'");
        }
        if (!KEY.matcher(text).find()) {
            throw new IOException(
                    key + ": expected an unencrypted private key in PEM format, found none");
        }
        return Buffer.buffer(bytes);
    }

    /** Vert.x accepts any key of the right type, so a mismatch would show only in handshakes. */
    private X509Certificate ownerOf(Buffer keyPem, Certificates listed) throws IOException {
        for (X509Certificate candidate : listed.all()) {
            Optional<PrivateKey> parsed = parse(keyPem, candidate);
            if (parsed.isPresent() && matches(parsed.get(), candidate)) {
                return candidate;
            }
        }
        throw new IOException(
                "%s: this key does not match any certificate in %s; use the key that the certificate was issued for"
                        .formatted(key, certificate));
    }

    /** Returns nothing if the certificate has another type of key. */
    private Optional<PrivateKey> parse(Buffer keyPem, X509Certificate candidate)
            throws IOException {
        try {
            // Vert.x is needed only to read files, and these options hold the contents.
            var keys =
                    (X509KeyManager)
                            pairOf(keyPem, new Certificates(List.of(candidate)))
                                    .getKeyManagerFactory(null)
                                    .getKeyManagers()[0];
            String type = candidate.getPublicKey().getAlgorithm();
            return Optional.of(keys.getPrivateKey(keys.getServerAliases(type, null)[0]));
        } catch (Exception unusable) {
            if (String.valueOf(unusable.getMessage()).contains("algorithm does not match")) {
                return Optional.empty();
            }
            throw new IOException(
                    key
                            + ": expected an RSA or EC private key (P-256, P-384 or P-521), but this"
                            + " one is incomplete, damaged or of another type",
                    unusable);
        }
    }

    private boolean matches(PrivateKey parsed, X509Certificate candidate) throws IOException {
        if (parsed instanceof RSAKey rsa && rsa.getModulus().bitLength() < RSA_BITS_MIN) {
            throw new IOException(
                    "%s: this RSA key has %d bits, which is too short for TLS; create one with 2048"
                            .formatted(key, rsa.getModulus().bitLength()));
        }
        Signature signature;
        byte[] signed;
        try {
            signature =
                    Signature.getInstance(
                            parsed instanceof RSAKey ? "SHA256withRSA" : "SHA256withECDSA");
            signature.initSign(parsed);
            signed = signature.sign();
        } catch (GeneralSecurityException unsupported) {
            throw new IOException(
                    "%s: cannot sign with this key (%s); use RSA, or the curve P-256, P-384 or P-521"
                            .formatted(key, unsupported.getMessage()),
                    unsupported);
        }
        try {
            signature.initVerify(candidate.getPublicKey());
            return signature.verify(signed);
        } catch (GeneralSecurityException ofAnotherSize) {
            return false;
        }
    }

    private static PemKeyCertOptions pairOf(Buffer keyPem, Certificates chain) {
        return new PemKeyCertOptions()
                .setCertValue(Buffer.buffer(chain.toPem()))
                .setKeyValue(keyPem);
    }
}
