package io.walrus.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.PlainObject;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.opts.AllowWeakRSAKey;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.PasswordToken;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl.Operation;
import io.walrus.node.NodeOptions;
import io.walrus.node.options.OidcSettings;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.IdentityProvider;
import io.walrus.node.security.access.Login;
import io.walrus.node.security.access.LoginChecks;
import io.walrus.node.security.access.Origin;
import io.walrus.node.security.access.PeerSecurity;
import io.walrus.node.security.access.PrincipalRules;
import io.walrus.node.security.access.Tokens;
import io.walrus.node.task.ManualScheduler;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** OIDC logins with a clock that the test moves, against a provider on the loopback address. */
@Tag("slow")
final class OidcProviderTest {
    private static final long HOUR = 3_600_000;

    private final LoopbackProvider server = new LoopbackProvider();
    private final ManualScheduler clock = new ManualScheduler();
    private final String valid = LoopbackProvider.sign(server.key, claims());
    private Path dir;
    private IdentityProvider provider;

    @BeforeEach
    void start(@TempDir Path directory) {
        dir = directory;
        provider = started(server.issuer(), "");
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void expiredLoginHasNoRightsEvenWhereAnonymousClientsHaveAll() {
        AccessGate gate = newGate();
        assertThat(gate.login().introduce(valid)).isTrue();
        assertThat(gate.name()).isEqualTo("oidc:alice");
        clock.advance(HOUR - 1);
        assertThat(gate.isIntroduced()).isTrue();

        clock.advance(1);

        assertThat(gate.isIntroduced()).isFalse();
        assertThat(gate.mayOnTopic(Operation.READ, "t")).isFalse();
        assertThat(newGate().mayOnTopic(Operation.READ, "t")).isTrue();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
        {"iss":"other"}   | of the issuer
        {"iss":null}      | of the issuer
        {"aud":["a","b"]} | for the audience
        {"aud":null}      | for the audience
        {"exp":null}      | with an expiry
        {"exp":0}         | expired at
        {"nbf":61}        | not valid yet
        {"sub":""}        | claim 'sub'
        {"sub":"a\\nb"}   | claim 'sub'
        """)
    void wrongClaimIsRefusedWithTheReason(String change, String reason) {
        String token = LoopbackProvider.sign(server.key, claims().mergeIn(new JsonObject(change)));

        assertThat(outcomeOf(logIn(token)).refusal()).contains(reason);
    }

    /** The tenants of a provider may share its keys, and differ only in the end of the issuer. */
    @Test
    void issuerMustMatchExactly() {
        String issuer = server.issuer();
        for (String similar :
                List.of(
                        issuer + "/tenant",
                        issuer + "/",
                        issuer.substring(0, issuer.length() - 1))) {
            String token = LoopbackProvider.sign(server.key, claims().put("iss", similar));

            assertThat(outcomeOf(logIn(token)).refusal()).as(similar).contains("of the issuer");
        }
    }

    @Test
    void delayedLoginOutlastsItsTokenByAtMostFiveMinutes() {
        Login login = delayedLogin();

        clock.advance(HOUR + 299_999);
        login.setDelayed(false);
        login.setDelayed(true);
        assertThat(login.hasExpired()).isFalse();
        clock.advance(1);
        assertThat(login.hasExpired()).isTrue();
    }

    @Test
    void gracePeriodEndsSoonAfterTheDelayAndDoesNotReturn() {
        Login login = delayedLogin();
        clock.advance(HOUR);
        login.setDelayed(false);

        clock.advance(9_999);
        login.setDelayed(false);
        assertThat(login.hasExpired()).isFalse();
        clock.advance(1);
        login.setDelayed(true);
        assertThat(login.hasExpired()).isTrue();
    }

    @Test
    void onlyTheProvidersPrivateKeyCanSign() throws JOSEException {
        var payload = new Payload(claims().encode());
        var symmetric = new JWSObject(new JWSHeader(JWSAlgorithm.HS256), payload);
        symmetric.sign(new MACSigner(server.key.toPublicKey().getEncoded()));
        String forged = LoopbackProvider.sign(LoopbackProvider.newKey("first"), claims());

        assertThat(outcomeOf(logIn(symmetric.serialize())).refusal())
                .contains("signed with one of");
        assertThat(outcomeOf(logIn(new PlainObject(payload).serialize())).refusal())
                .contains("signed JWT");
        assertThat(outcomeOf(logIn(forged)).refusal()).contains("signature is invalid");
        assertThat(outcomeOf(logIn(valid + "a".repeat(15_000))).refusal())
                .contains("at most 15000");
    }

    @Test
    void shortRsaKeyCannotSign() throws JOSEException {
        RSAKey weak = new RSAKeyGenerator(1_024, true).keyID("weak").generate();
        server.published = List.of(weak);
        clock.advance(OidcKeys.REFRESH_MILLIS);
        JWSHeader header = new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("weak").build();
        var token = new JWSObject(header, new Payload(claims().encode()));
        token.sign(new RSASSASigner(weak.toPrivateKey(), Set.of(AllowWeakRSAKey.getInstance())));

        assertThat(outcomeOf(logIn(token.serialize())).refusal()).contains("too short");
    }

    @Test
    void redirectToTheKeysIsNotFollowed() {
        IdentityProvider redirected = started(server.issuer(), server.issuer() + "/moved");

        assertThat(redirected.verify(valid)).isInstanceOf(IdentityProvider.UnknownKey.class);
        assertThat(redirected.problem()).get().asString().contains("got 302");
    }

    @Test
    void loginsWithUnknownKeysShareOneDelayedFetch() throws JOSEException {
        RSAKey rotated = new RSAKeyGenerator(2_048).keyID("second").generate();
        server.published = List.of(server.key, rotated);
        var genuine = logIn(LoopbackProvider.sign(rotated, claims()));
        var invented = logIn(LoopbackProvider.sign(LoopbackProvider.newKey("third"), claims()));
        clock.advance(OidcKeys.PAUSE_MILLIS - 1);
        assertThat(server.fetches).hasValue(1);

        clock.advance(1);

        assertThat(server.fetches).hasValue(2);
        assertThat(outcomeOf(genuine).refusal()).isNull();
        assertThat(outcomeOf(invented).refusal()).contains("not signed with a key");
    }

    @Test
    void withdrawnKeyEndsItsLoginsAndDoesNotReturnAfterARestart() {
        AccessGate gate = newGate();
        gate.login().introduce(valid);
        server.published = List.of(LoopbackProvider.newKey("second"));

        clock.advance(OidcKeys.REFRESH_MILLIS);

        assertThat(gate.isIntroduced()).isFalse();
        server.isDown = true;
        assertThat(started(server.issuer(), "").verify(valid))
                .isInstanceOf(IdentityProvider.UnknownKey.class);
    }

    @Test
    void unusableKeysNeitherBlockNewOnesNorKeepWithdrawnOnes() {
        var next = LoopbackProvider.newKey("second");
        String odd =
                """
    {"kty":"EC","crv":"BP-256","x":"AQ","y":"AQ"}, {"kty":"EC","crv":"P-256","x":"AQ","y":"AQ"},
    {"kty":"RSA"}, {"kty":"RSA","n":"","e":"","x5c":[7]}, {"kty":"AKP"}, {"kty":"oct","k":"AQ"},
    {"kty":"OKP","crv":"other","x":"AQ"}, {}, null, 7, "key", []
    """;
        String token = LoopbackProvider.sign(next, claims());

        server.keysText = "{\"keys\":[%s,%s]}".formatted(odd, next.toPublicJWK());
        clock.advance(OidcKeys.REFRESH_MILLIS);
        assertThat(provider.verify(token)).isInstanceOf(IdentityProvider.Accepted.class);
        assertThat(provider.verify(valid)).isInstanceOf(IdentityProvider.UnknownKey.class);

        server.keysText = "{\"error\":\"try later\"}";
        clock.advance(OidcKeys.REFRESH_MILLIS);
        assertThat(provider.verify(token)).isInstanceOf(IdentityProvider.Accepted.class);

        server.keysText = "{\"keys\":[%s]}".formatted(odd);
        clock.advance(OidcKeys.REFRESH_MILLIS);
        assertThat(provider.verify(token)).isInstanceOf(IdentityProvider.UnknownKey.class);
    }

    @Test
    void outageStopsOnlyTokensWithUnknownKeysEvenAfterARestart() {
        server.isDown = true;
        provider.stop();
        provider = started(server.issuer(), "");
        var unknown = logIn(LoopbackProvider.sign(LoopbackProvider.newKey("second"), claims()));
        clock.advance(OidcKeys.PAUSE_MILLIS);

        assertThat(outcomeOf(logIn(valid)).refusal()).isNull();
        assertThat(outcomeOf(unknown).isTemporary()).isTrue();
        assertThat(provider.problem()).get().asString().contains("503");
        server.isDown = false;
        clock.advance(OidcKeys.RETRY_MILLIS);
        assertThat(provider.problem()).isEmpty();
    }

    @Test
    void anotherIssuerGetsNeitherTheSavedNorTheDiscoveredKeys() {
        IdentityProvider other = started(server.issuer() + "/other", "");

        assertThat(other.problem()).get().asString().contains("expected the issuer");
        assertThat(other.verify(valid)).isInstanceOf(IdentityProvider.UnknownKey.class);
    }

    @Test
    void savedKeysAreAKeySetWithItsSource() throws IOException {
        String expected =
                "{\"source\":\"%s\",\"keys\":[%s]}"
                        .formatted(server.issuer(), server.key.toPublicJWK());

        assertThat(new JsonObject(Files.readString(dir.resolve("oidc-keys.json"))))
                .isEqualTo(new JsonObject(expected));
    }

    /** The sample must stay readable. Only the port of its provider varies. */
    @Test
    void savedKeysOfFormat1AreRead() throws IOException {
        String url = server.issuer() + "/keys";
        String sample =
                """
                {"source":"acme %s","keys":[{"kty":"EC","crv":"P-256","kid":"k",
                "x":"Ftqy8dmT34lsptUPsGCh12sTLOrXhvzOD48EKMdHL14",
                "y":"PSn1DSJkmwe_vW18dCUkcpijXJjgYMSUor8VImnbLJw"}]}
                """
                        .formatted(url);
        String token =
                "eyJhbGciOiJFUzI1NiIsImtpZCI6ImsifQ.eyJpc3MiOiJhY21lIiwiYXVkIjoid2FscnVzIiwic3ViIjoiYWxpY2UiLCJleHAiOjYwfQ"
                        + ".YJ-FW4wQ0KxvIzTkrgsTFAScIQTvN-GCgJIyirh6PPbqZtQ3xI2fIA-Jrn9j9kjiCwlKCqC7De8u00uFd3H1Ag";
        Files.writeString(dir.resolve("oidc-keys.json"), sample);
        server.isDown = true;

        provider = started("acme", url);

        assertThat(outcomeOf(logIn(token)).refusal()).isNull();
    }

    @Test
    void anotherMethodAfterAnOidcLoginIsRefusedWithTheReason() {
        Login login = newGate().login();
        login.introduce(valid);

        var password = login.authenticate(new PasswordToken("bob", "pencil").text());

        assertThat(outcomeOf(password.toCompletableFuture()).refusal())
                .contains("open a new connection");
    }

    @Test
    void keysFromAGivenUrlReplaceADamagedFile() throws IOException {
        Files.writeString(dir.resolve("oidc-keys.json"), "{");
        provider = started("plain-name", server.issuer() + "/keys");

        assertThat(
                        newGate()
                                .login()
                                .introduce(
                                        LoopbackProvider.sign(
                                                server.key, claims().put("iss", "plain-name"))))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "http://idp.invalid,a,s,expected an https URL",
        "http://127.0.0.1.invalid,a,s,expected an https URL",
        "https://u:hunter2@idp.invalid,a,s,without a user name",
        "https://idp.invalid,'',s,requires --oidc-audience",
        "https://idp.invalid,a,'',requires a cluster secret",
        "'',a,s,require --oidc-issuer"
    })
    void badOptionIsRefused(String issuer, String audience, String secret, String reason) {
        String json =
                JsonObject.of(
                                "oidcIssuer",
                                issuer,
                                "oidcAudience",
                                audience,
                                "clusterSecret",
                                secret)
                        .encode();

        assertThatThrownBy(() -> NodeOptions.fromJson(json))
                .hasMessageContaining(reason)
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void onlyANodeWithAnIssuerNeedsNimbus() throws Exception {
        var jars = new ArrayList<URL>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (!entry.contains("nimbus-jose-jwt")) {
                jars.add(Path.of(entry).toUri().toURL());
            }
        }
        try (var loader =
                new URLClassLoader(
                        jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Class<?> options = loader.loadClass(NodeOptions.class.getName());
            var parse = options.getMethod("fromJson", String.class);
            var check = loader.loadClass(SecurityFiles.class.getName()).getMethod("check", options);
            String json =
                    JsonObject.of(
                                    "oidcIssuer",
                                    server.issuer(),
                                    "oidcAudience",
                                    "a",
                                    "clusterSecret",
                                    "s")
                            .encode();

            assertThat(check.invoke(null, parse.invoke(null, "{}"))).isEqualTo(List.of());
            assertThatThrownBy(() -> check.invoke(null, parse.invoke(null, json)))
                    .cause()
                    .hasMessageContaining("add the dependency com.nimbusds");
        }
    }

    private Login delayedLogin() {
        Login login = newGate().login();
        login.introduce(valid);
        login.setDelayed(true);
        return login;
    }

    private JsonObject claims() {
        return server.claims("alice", HOUR);
    }

    private IdentityProvider started(String issuer, String jwksUrl) {
        return OidcProvider.start(
                new OidcSettings(issuer, jwksUrl, "walrus", "sub"), dir, clock, Runnable::run);
    }

    private CompletableFuture<Login.Outcome> logIn(String token) {
        return newGate().login().authenticate(token).toCompletableFuture();
    }

    /** All work runs on the test's thread, so a login that has not ended never will. */
    private static Login.Outcome outcomeOf(CompletableFuture<Login.Outcome> login) {
        assertThat(login).isCompleted();
        return login.join();
    }

    private AccessGate newGate() {
        var checks =
                new LoginChecks(
                        PrincipalRules.DEFAULT,
                        Optional.of(provider),
                        Runnable::run,
                        Runnable::run);
        var control =
                new AccessControl(
                        Tokens::open,
                        () -> AccessPolicy.NONE,
                        AccessControl.Freshness.CURRENT,
                        () -> PeerSecurity.PROTECTED,
                        () -> checks);
        return control.newGate(Origin.of("127.0.0.1"));
    }
}
