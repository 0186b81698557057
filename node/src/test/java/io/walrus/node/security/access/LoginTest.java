package io.walrus.node.security.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.internal.PasswordToken;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.options.LoginMethod;
import io.walrus.node.security.access.ScramVerifier.Mechanism;
import java.io.IOException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Login methods, passwords and the names of certificates. */
final class LoginTest {
    private static final NewToken SHOP = NewToken.of("shop", List.of("*"), List.of(), List.of());
    private static final Tokens FILE = Tokens.parse("{\"tokens\": [" + SHOP.entry() + "]}");
    private static final ScramVerifier VERIFIER = ScramVerifier.of(Mechanism.SHA_512, "pencil");
    private static final AccessPolicy POLICY = policyOf(VERIFIER.text());
    private static final String ALICE = new PasswordToken("alice", "pencil").text();

    private LoginChecks checks = LoginChecks.INLINE;
    private final AccessControl control =
            new AccessControl(
                    () -> FILE,
                    () -> POLICY,
                    AccessControl.Freshness.CURRENT,
                    () -> PeerSecurity.PROTECTED,
                    () -> checks);

    @Test
    void eachCredentialWorksOnlyWithItsOwnMethod() {
        for (LoginMethod method : LoginMethod.values()) {
            assertThat(login(method).introduce(SHOP.token()))
                    .isEqualTo(method == LoginMethod.TOKEN);
            assertThat(
                            login(method)
                                    .authenticate("any", SHOP.token())
                                    .toCompletableFuture()
                                    .join()
                                    .isAccepted())
                    .isEqualTo(method == LoginMethod.TOKEN);
            assertThat(login(method).introduce(ALICE)).isEqualTo(method == LoginMethod.PASSWORD);
            assertThat(login(method).introduce("alice", "pencil"))
                    .isEqualTo(method == LoginMethod.PASSWORD);
            assertThat(login(method).introduceProven("alice", VERIFIER))
                    .isEqualTo(method == LoginMethod.SCRAM);
        }
    }

    @Test
    void fullQueuePostponesPasswordsButNotTokens() {
        Executor workers = LoginChecks.workers("test", 1);
        var blocked = new Semaphore(0);
        workers.execute(blocked::acquireUninterruptibly);
        checks = new LoginChecks(PrincipalRules.DEFAULT, Optional.empty(), workers, workers);
        var queued = login(LoginMethod.PASSWORD).authenticate(ALICE).toCompletableFuture();
        for (int i = 1; i < LoginChecks.QUEUED_MAX; i++) {
            workers.execute(() -> {});
        }

        assertThat(login(LoginMethod.PASSWORD).authenticate("alice", "pencil"))
                .isCompletedWithValueMatching(Login.Outcome::isTemporary);
        assertThat(login(LoginMethod.TOKEN).authenticate(SHOP.token()))
                .isCompletedWithValueMatching(Login.Outcome::isAccepted);
        assertThat(queued).isNotDone();
        blocked.release();
        assertThat(queued)
                .succeedsWithin(Duration.ofSeconds(30))
                .matches(Login.Outcome::isAccepted);
    }

    @Test
    void decoyResemblesAUserFromKafkasTools() {
        String salt =
                Base64.getEncoder().encodeToString("k3j9x0q2m7c1v5b8n4z6l0p2a".getBytes(UTF_8));
        AccessPolicy policy = policyOf(VERIFIER.text().replaceFirst("[^$]+", "8192:" + salt));

        ScramVerifier decoy = new AccessRules(FILE, policy).verifierOf("bob", Mechanism.SHA_512);

        assertThat(decoy.iterations()).isEqualTo(8192);
        assertThat(decoy.salt()).asString(UTF_8).matches("[0-9a-z]{24,26}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DEFAULT",
                "RULE:^CN=(.*?),OU=Apps.*$/$1/L, DEFAULT",
                "RULE:^CN=([^,]*),OU=(.*?),.*$/$1@$2/U,RULE:CN=a\\/(.*)/x\\/$1/,DEFAULT",
                "RULE:(.*)/<$1>/"
            })
    void subjectsAreMappedAsInKafka(String rules) throws IOException {
        for (String subject :
                List.of("CN=Shop,OU=Apps,O=Acme", "CN=a/b", "CN=Doe\\, J,OU=Staff,C=DE")) {
            assertThat(PrincipalRules.parse(rules).userOf(subject))
                    .contains(SslPrincipalMapper.fromRules(rules).getName(subject));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CN=",
                "CN=*",
                "CN=ANONYMOUS",
                "CN=token:root",
                "CN=oidc:alice",
                "CN=node:1",
                "O=unmatched"
            })
    void certificateNeverGetsAReservedName(String subject) {
        assertThat(PrincipalRules.parse("RULE:CN=(.*)/$1/").userOf(subject)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "default",
                "RULE:a/b",
                "RULE:(/b/",
                "RULE:(a)/$2/",
                "DEFAULT,RULE:a/b/X"
            })
    void invalidRulesAreRefused(String rules) {
        assertThatThrownBy(() -> PrincipalRules.parse(rules))
                .hasMessageStartingWith("--tls-principal-rules");
    }

    private static AccessPolicy policyOf(String verifier) {
        return AccessPolicy.NONE.with(
                ChangeAccess.ofCredentials(
                        List.of(
                                new ChangeAccess.Credential(
                                        "alice", "SCRAM-SHA-512", Optional.of(verifier)))));
    }

    private Login login(LoginMethod method) {
        return control.newGate(new Origin("extra", Set.of(method), "127.0.0.1", Optional.empty()))
                .login();
    }
}
