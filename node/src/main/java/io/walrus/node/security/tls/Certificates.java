package io.walrus.node.security.tls;

import io.walrus.text.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The certificates of one PEM file, in its order, and which of them issued which. */
record Certificates(List<X509Certificate> all) {

    private static final String BEGIN = "-----BEGIN CERTIFICATE-----";
    private static final String END = "-----END CERTIFICATE-----";

    /** Reads at least one certificate, and skips any other text. */
    static Certificates read(Path file) throws IOException {
        var text = new String(TextFile.readBytes(file), StandardCharsets.ISO_8859_1);
        var found = new ArrayList<X509Certificate>();
        for (int at = text.indexOf(BEGIN); at >= 0; at = text.indexOf(BEGIN, at + 1)) {
            try {
                found.add(parse(text, at + BEGIN.length()));
            } catch (CertificateException | IllegalArgumentException unreadable) {
                throw new IOException(
                        "%s: expected certificates in PEM format, but number %d is incomplete or damaged"
                                .formatted(file, found.size() + 1),
                        unreadable);
            }
        }
        if (found.isEmpty()) {
            throw new IOException(file + ": expected certificates in PEM format, found none");
        }
        return new Certificates(found.stream().distinct().toList());
    }

    private static X509Certificate parse(String text, int from) throws CertificateException {
        int end = text.indexOf(END, from);
        if (end < 0) {
            throw new CertificateException("no " + END);
        }
        byte[] der = Base64.getDecoder().decode(text.substring(from, end).replaceAll("\\s", ""));
        return (X509Certificate)
                CertificateFactory.getInstance("X.509")
                        .generateCertificate(new ByteArrayInputStream(der));
    }

    /** Returns the certificate, followed by its issuers as far as this file has them. */
    Certificates chainOf(X509Certificate first) {
        var chain = new ArrayList<X509Certificate>();
        Optional<X509Certificate> next = Optional.of(first);
        while (next.isPresent() && !chain.contains(next.get())) {
            chain.add(next.get());
            next = issuerOf(next.get());
        }
        return new Certificates(List.copyOf(chain));
    }

    /** Returns those that are not in the file as the issuer of another. */
    List<X509Certificate> leaves() {
        return all.stream()
                .filter(one -> all.stream().noneMatch(other -> hasIssued(one, other)))
                .toList();
    }

    private Optional<X509Certificate> issuerOf(X509Certificate issued) {
        return all.stream().filter(one -> hasIssued(one, issued)).findFirst();
    }

    /** Names do not settle this, since a renewed self-signed certificate keeps its name. */
    static boolean hasIssued(X509Certificate issuer, X509Certificate issued) {
        if (!issuer.getSubjectX500Principal().equals(issued.getIssuerX500Principal())
                || issuer.getPublicKey().equals(issued.getPublicKey())) {
            return false;
        }
        try {
            issued.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException signedByAnother) {
            return false;
        }
    }

    X509Certificate first() {
        return all.get(0);
    }

    String toPem() {
        return all.stream().map(Certificates::pemOf).collect(Collectors.joining());
    }

    private static String pemOf(X509Certificate certificate) {
        try {
            String body = Base64.getMimeEncoder().encodeToString(certificate.getEncoded());
            return BEGIN + "\n" + body + "\n" + END + "\n";
        } catch (CertificateException wasParsedFromTheseBytes) {
            throw new IllegalStateException(wasParsedFromTheseBytes);
        }
    }
}
