package io.walrus.node.security.access;

import static io.walrus.node.security.access.ScramVerifier.Mechanism.SHA_256;
import static io.walrus.node.security.access.ScramVerifier.Mechanism.SHA_512;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The SCRAM users of a tokens file. */
final class ScramUsersTest {

    private static final NewToken SHOP =
            NewToken.of("shop", List.of("orders"), List.of(), List.of());
    private static final String ALICE = ScramUser.of("alice", SHOP.token(), "pencil").entry();

    private AccessRules rules = rulesOf(SHOP.entry(), ALICE, "key");
    private final AccessGate gate = new AccessGate(() -> rules);

    private static AccessRules rulesOf(String tokens, String users, String decoyKey) {
        return AccessRules.parse(
                "{\"tokens\": [%s], \"scram\": {%s}}".formatted(tokens, users), () -> decoyKey);
    }

    @Test
    void passwordGivesTheRightsOfItsToken() {
        assertThat(gate.introduce("alice", "pen")).isFalse();
        assertThat(gate.introduce("alice", "")).isFalse();
        assertThat(gate.introduce("bob", "pencil")).isFalse();
        assertThat(gate.introduce("pencil")).isFalse();

        assertThat(gate.introduce("alice", "pencil")).isTrue();

        assertThat(gate.may(Right.READ, "orders")).isTrue();
        assertThat(gate.may(Right.WRITE, "orders")).isFalse();
        assertThat(ALICE).doesNotContain(TokenHash.of("pencil"));
    }

    @Test
    void deletingTheTokenRevokesItsUsers() {
        gate.introduce("alice", "pencil");

        rules = rulesOf("", ALICE, "key");

        assertThat(gate.isIntroduced()).isFalse();
        assertThat(gate.introduce("alice", "pencil")).isFalse();
        assertThat(rules.warnings()).singleElement().asString().contains("alice cannot log in");
    }

    @Test
    void changingThePasswordRevokesTheOldOneEvenDuringALogin() {
        gate.introduce("alice", "pencil");
        ScramVerifier offered = rules.verifierOf("alice", SHA_512);
        rules = rulesOf(SHOP.entry(), ALICE, "key");
        assertThat(gate.isIntroduced()).isTrue();

        rules = rulesOf(SHOP.entry(), ScramUser.of("alice", SHOP.token(), "ink").entry(), "key");

        assertThat(gate.isIntroduced()).isFalse();
        assertThat(gate.introduceProven("alice", offered)).isFalse();
    }

    @Test
    void unknownUserGetsAStableSaltThatLooksReal() {
        AccessRules slower = rulesOf(SHOP.entry(), ALICE.replace("4096:", "8192:"), "key");
        ScramVerifier decoy = slower.verifierOf("bob", SHA_256);

        assertThat(decoy.iterations()).isEqualTo(8192);
        assertThat(decoy.salt())
                .hasSameSizeAs(slower.verifierOf("alice", SHA_256).salt())
                .isEqualTo(rulesOf("", "", "key").verifierOf("bob", SHA_256).salt())
                .isNotEqualTo(slower.verifierOf("carol", SHA_256).salt())
                .isNotEqualTo(slower.verifierOf("bob", SHA_512).salt())
                .isNotEqualTo(rulesOf("", "", "another").verifierOf("bob", SHA_256).salt());
        assertThat(gate.introduceProven("bob", decoy)).isFalse();
    }

    @Test
    void unknownKeyAtTheTopIsOnlyAWarning() {
        assertThat(AccessRules.parse("{\"tokens\": [], \"scarm\": {}}").warnings())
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
