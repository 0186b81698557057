package io.walrus.node.security.access;

import static io.walrus.node.security.access.ScramVerifier.Mechanism.SHA_256;
import static io.walrus.node.security.access.ScramVerifier.Mechanism.SHA_512;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.Acl.Operation;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The SCRAM users of a tokens file. */
final class ScramUsersTest {

    private static final NewToken SHOP =
            NewToken.of("shop", List.of("orders"), List.of(), List.of());
    private static final String ALICE = ScramUser.of("alice", SHOP.token(), "pencil").entry();

    private Tokens rules = rulesOf(SHOP.entry(), ALICE, "key");
    private final AccessGate gate = AccessControl.of(() -> rules).newGate(Origin.of("127.0.0.1"));

    private static Tokens rulesOf(String tokens, String users, String decoyKey) {
        return Tokens.parse(
                "{\"tokens\": [%s], \"scram\": {%s}}".formatted(tokens, users), () -> decoyKey);
    }

    @Test
    void passwordGivesTheRightsOfItsToken() {
        assertThat(gate.login().introduce("alice", "pen")).isFalse();
        assertThat(gate.login().introduce("alice", "")).isFalse();
        assertThat(gate.login().introduce("bob", "pencil")).isFalse();
        assertThat(gate.login().introduce("pencil")).isFalse();

        assertThat(gate.login().introduce("alice", "pencil")).isTrue();

        assertThat(gate.mayOnTopic(Operation.READ, "orders")).isTrue();
        assertThat(gate.mayOnTopic(Operation.WRITE, "orders")).isFalse();
        assertThat(ALICE).doesNotContain(TokenHash.of("pencil"));
    }

    @Test
    void deletingTheTokenRevokesItsUsers() {
        gate.login().introduce("alice", "pencil");

        rules = rulesOf("", ALICE, "key");

        assertThat(gate.isIntroduced()).isFalse();
        assertThat(gate.login().introduce("alice", "pencil")).isFalse();
        assertThat(rules.warnings()).singleElement().asString().contains("alice cannot log in");
    }

    @Test
    void changingThePasswordRevokesTheOldOneEvenDuringALogin() {
        gate.login().introduce("alice", "pencil");
        ScramVerifier offered = rules.verifierOf("alice", SHA_512);
        rules = rulesOf(SHOP.entry(), ALICE, "key");
        assertThat(gate.isIntroduced()).isTrue();

        rules = rulesOf(SHOP.entry(), ScramUser.of("alice", SHOP.token(), "ink").entry(), "key");

        assertThat(gate.isIntroduced()).isFalse();
        assertThat(gate.login().introduceProven("alice", offered)).isFalse();
    }

    @Test
    void unknownUserGetsAStableSaltThatLooksReal() {
        Tokens slower = rulesOf(SHOP.entry(), ALICE.replace("4096:", "8192:"), "key");
        ScramVerifier decoy = slower.verifierOf("bob", SHA_256);

        assertThat(decoy.iterations()).isEqualTo(8192);
        assertThat(decoy.salt())
                .hasSameSizeAs(slower.verifierOf("alice", SHA_256).salt())
                .isEqualTo(rulesOf("", "", "key").verifierOf("bob", SHA_256).salt())
                .isNotEqualTo(slower.verifierOf("carol", SHA_256).salt())
                .isNotEqualTo(slower.verifierOf("bob", SHA_512).salt())
                .isNotEqualTo(rulesOf("", "", "another").verifierOf("bob", SHA_256).salt());
        assertThat(gate.login().introduceProven("bob", decoy)).isFalse();
    }

    @Test
    void unknownKeyAtTheTopIsOnlyAWarning() {
        assertThat(Tokens.parse("{\"tokens\": [], \"scarm\": {}}").warnings())
                .containsExactly("the key 'scarm' is ignored; expected 'tokens' or 'scram'");
    }

    @Test
    void userCannotBeListedTwice() {
        String again = ScramUser.of("alice", SHOP.token(), "ink").entry();

        assertThatThrownBy(() -> rulesOf(SHOP.entry(), ALICE + "," + again, "key"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("alice");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    4096:          | 1000:      | a verifier with 4096 to 16384 iterations
                    4096:          | 99999:     | a verifier with 4096 to 16384 iterations
                    ="}            | "x}        | expected JSON
                    $              | $AAAA      | in the 'SCRAM-SHA-256' of alice
                    SCRAM-SHA-512  | SCRAM-SHA1 | found SCRAM-SHA1
                    "token":"      | "token":"x | 64 hexadecimal digits in the 'token' of alice
                    alice          | älice      | ASCII
                    """)
    void damagedUserIsRefusedWithTheReason(String part, String replacement, String reason) {
        assertThatThrownBy(() -> rulesOf(SHOP.entry(), ALICE.replace(part, replacement), "key"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason);
    }
}
