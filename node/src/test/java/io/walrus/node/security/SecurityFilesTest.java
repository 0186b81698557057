package io.walrus.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.net.SSLOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.node.NodeOptions;
import io.walrus.node.options.LoginMethod;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.Origin;
import io.walrus.node.security.access.Tokens;
import io.walrus.node.security.tls.TlsFiles;
import io.walrus.node.security.tls.TlsSettings;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.X509KeyManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whom a node trusts with its files, and which files it refuses. */
@Tag("slow")
final class SecurityFilesTest {

    @TempDir private static Path dir;

    private static PemFiles pem;

    @BeforeAll
    static void writeFiles() {
        pem = new PemFiles(dir);
        pem.selfSigned("node");
        pem.selfSigned("other");
        pem.expired("old");
        pem.authority("ca");
        pem.signed("shop", "ca");
        pem.signed("unrelated", "ca");
    }

    @Test
    void issuerInAFullChainFileIsNotTrusted() throws Exception {
        TlsSettings settings = read("shop.crt", "shop.key", "");

        for (SSLOptions side : List.of(settings.forPeers(), settings.forRaftPort())) {
            assertThat(trusts(side, "shop.crt")).isTrue();
            assertThat(trusts(side, "unrelated.crt")).isFalse();
            assertThat(trusts(side, "ca.crt")).isFalse();
            assertThat(trusts(side, pem.joined("borrowed", "other", "shop").toString())).isFalse();
        }
    }

    @Test
    void sharedCertificateCannotIssueOthers() throws Exception {
        assertThat(trusts(read("ca.crt", "ca.key", "").forPeers(), "shop.crt")).isFalse();
    }

    @Test
    void bothCertificatesOfARenewalAreTrustedAndOnlyOneIsPresented() throws Exception {
        pem.joined("both", "node", "shop");

        TlsSettings settings = read("both.crt", "shop.key", "");

        assertThat(trusts(settings.forPeers(), "node.crt")).isTrue();
        assertThat(trusts(settings.forPeers(), "shop.crt")).isTrue();
        assertThat(trusts(settings.forPeers(), "unrelated.crt")).isFalse();
        var keys =
                (X509KeyManager)
                        settings.forClients()
                                .getKeyCertOptions()
                                .getKeyManagerFactory(null)
                                .getKeyManagers()[0];
        assertThat(keys.getCertificateChain(keys.getServerAliases("EC", null)[0]))
                .containsExactly(chainIn("shop.crt"));
    }

    @Test
    void withAnAuthorityNothingElseIsTrusted() throws Exception {
        pem.joined("both", "shop", "node");

        TlsSettings settings = read("both.crt", "shop.key", "ca.crt");

        assertThat(trusts(settings.forClients(), "unrelated.crt")).isTrue();
        assertThat(trusts(settings.forClients(), "node.crt")).isFalse();
    }

    @Test
    void certificateIsALoginOnlyWhereTheListenerOffersIt() throws Exception {
        Optional<X509Certificate> certificate = Optional.of(chainIn("shop.crt")[0]);
        for (LoginMethod method : LoginMethod.values()) {
            var origin = new Origin("extra", Set.of(method), "127.0.0.1", certificate);

            assertThat(AccessControl.of(Tokens::open).newGate(origin).login().identity().user())
                    .as("the user on a listener for %s", method)
                    .isEqualTo(method == LoginMethod.CERTIFICATE ? "CN=shop" : "ANONYMOUS");
        }
    }

    @Test
    void certificateLoginsRequireAClusterSecret() {
        NodeOptions options =
                options("shop.crt", "shop.key", "ca.crt")
                        .with(draft -> draft.logins = List.of("certificate"));

        assertThatThrownBy(() -> SecurityFiles.check(options))
                .hasMessageContaining("requires a cluster secret");
        assertThat(SecurityFiles.check(options.with(draft -> draft.clusterSecret = "s"))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    node.crt | other.key     | ''       | other.key: this key does not match any certificate in
                    node.crt | rsa.key       | ''       | rsa.key: this key does not match
                    node.crt | node.crt      | ''       | expected an unencrypted private key in PEM format
                    node.crt | encrypted.key | ''       | found an encrypted one
                    node.crt | cut.key       | ''       | cut.key: expected an RSA or EC private key
                    node.crt | missing.key   | ''       | missing.key: no such file
                    node.key | node.key      | ''       | expected certificates in PEM format, found none
                    cut.crt  | shop.key      | ''       | number 2 is incomplete or damaged
                    shop.crt | shop.key      | cut.crt  | number 2 is incomplete or damaged
                    shop.crt | shop.key      | .        | it is a directory
                    old.crt  | old.key       | old.crt  | old.crt: the certificate expired at
                    """)
    void unusableFilesAreRefusedWithTheReason(String crt, String key, String ca, String reason)
            throws Exception {
        String chain = Files.readString(pem.crt("shop"));
        Files.writeString(pem.crt("cut"), chain.substring(0, chain.length() - 60));
        Files.writeString(pem.key("cut"), Files.readString(pem.key("node")).substring(0, 60));
        Files.writeString(pem.key("encrypted"), "-----BEGIN ENCRYPTED PRIVATE KEY-----");
        if (key.equals("rsa.key")) {
            var generator = KeyPairGenerator.getInstance("RSA");
            generator.initialize(1_024);
            byte[] rsa = generator.generateKeyPair().getPrivate().getEncoded();
            Files.writeString(pem.key("rsa"), PemFiles.pem("PRIVATE KEY", rsa));
        }

        assertThatThrownBy(() -> SecurityFiles.check(options(crt, key, ca)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void problemsThatAllowAStartAreWarnings() throws IOException {
        assertThat(SecurityFiles.check(options("shop.crt", "shop.key", "ca.crt"))).isEmpty();
        assertThat(SecurityFiles.check(options("old.crt", "old.key", "")))
                .singleElement()
                .asString()
                .contains("expired at");
        assertThat(SecurityFiles.check(options("node.crt", "node.key", "ca.crt")))
                .singleElement()
                .asString()
                .contains("no authority in that file issued it");
        TlsSettings settings = read("node.crt", "node.key", "");
        assertThat(settings.checkAtStart(settings.expiry().minus(Duration.ofDays(3))))
                .singleElement()
                .asString()
                .contains("is valid only until");
    }

    @Test
    void reloadRefusesFilesThatAreWorseThanThoseInUse() throws IOException {
        Instant now = Instant.now();
        TlsSettings shared = read("node.crt", "node.key", "");
        TlsSettings expired = read("old.crt", "old.key", "");
        TlsSettings issued = read("shop.crt", "shop.key", "ca.crt");
        TlsSettings wrongAuthority = read("shop.crt", "shop.key", "other.crt");

        assertThatThrownBy(() -> expired.checkAsSuccessorOf(shared, now))
                .hasMessageContaining("expired at");
        assertThatThrownBy(() -> shared.checkAsSuccessorOf(expired, Instant.EPOCH))
                .hasMessageContaining("is not valid before");
        assertThatThrownBy(() -> wrongAuthority.checkAsSuccessorOf(issued, now))
                .hasMessageContaining("no authority in that file issued it");
    }

    @Test
    void expiredCertificateCanStillBeRenewedStepByStep() throws IOException {
        pem.joined("both", "old", "node");
        TlsSettings first = read("both.crt", "old.key", "");
        TlsSettings second = read("both.crt", "node.key", "");

        first.checkAsSuccessorOf(read("old.crt", "old.key", ""), Instant.now());
        second.checkAsSuccessorOf(first, Instant.now());

        assertThat(first.expiry()).isBefore(Instant.now());
        assertThat(second.expiry()).isAfter(Instant.now());
    }

    private NodeOptions options(String crt, String key, String ca) {
        return NodeOptions.DEFAULTS.with(
                draft -> {
                    draft.tlsCert = dir.resolve(crt).toString();
                    draft.tlsKey = dir.resolve(key).toString();
                    draft.tlsCa = ca.isEmpty() ? "" : dir.resolve(ca).toString();
                });
    }

    private TlsSettings read(String crt, String key, String ca) throws IOException {
        Optional<Path> authority =
                Optional.of(ca).filter(name -> !name.isEmpty()).map(dir::resolve);
        return new TlsFiles(dir.resolve(crt), dir.resolve(key), authority, true).read();
    }

    private boolean trusts(SSLOptions side, String presented) throws Exception {
        var trust =
                (X509TrustManager)
                        side.getTrustOptions().getTrustManagerFactory(null).getTrustManagers()[0];
        X509Certificate[] chain = chainIn(presented);
        try {
            if (side instanceof ServerSSLOptions) {
                trust.checkClientTrusted(chain, "UNKNOWN");
            } else {
                trust.checkServerTrusted(chain, "UNKNOWN");
            }
            return true;
        } catch (CertificateException refused) {
            return false;
        }
    }

    private X509Certificate[] chainIn(String file) throws IOException, CertificateException {
        try (InputStream in = Files.newInputStream(dir.resolve(file))) {
            return CertificateFactory.getInstance("X.509").generateCertificates(in).stream()
                    .map(X509Certificate.class::cast)
                    .toArray(X509Certificate[]::new);
        }
    }
}
