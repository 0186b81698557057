package io.walrus.node.security.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.PasswordToken;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A fixed token works as in 0.3.0, even if it resembles an OIDC token or a password. */
final class FixedTokensTest {
    private static final List<String> TOKENS =
            List.of(
                    "plain",
                    webToken("{}"),
                    webToken("{\"exp\":1}"),
                    new PasswordToken("bob", "guess").text());

    @TempDir private Path dir;

    @Test
    void nodeWithoutLoginsIgnoresEveryTokenButNotALogin() throws IOException {
        try (NodeFixture node = NodeFixture.start(dir.resolve("data"))) {
            assertEveryTokenWorks(node);

            Path password = Files.writeString(dir.resolve("password"), "guess");
            assertThat(register(node, "--login bob --login-password-file " + password).err())
                    .contains("the password is wrong");
        }
    }

    @Test
    void tokensFileMayHoldEveryToken() throws IOException {
        var entries = new JsonArray();
        for (String token : TOKENS) {
            entries.add(
                    JsonObject.of(
                            "name",
                            "shop",
                            "sha256",
                            TokenHash.of(token),
                            "admin",
                            List.of("*"),
                            "write",
                            List.of("*")));
        }
        Path file =
                Files.writeString(
                        dir.resolve("tokens.json"), JsonObject.of("tokens", entries).encode());
        try (NodeFixture node =
                NodeFixture.start(
                        dir.resolve("data"),
                        draft -> {
                            draft.tokensFile = file.toString();
                            draft.clusterSecret = "s";
                        })) {
            assertEveryTokenWorks(node);
        }
    }

    @Test
    void wrongPasswordFailsWhereLoginsAreOptional() throws IOException {
        try (NodeFixture node =
                NodeFixture.start(
                        dir.resolve("data"),
                        draft -> draft.logins = List.of("anonymous", "password"))) {
            Policies.createUser(node.node(), "bob", "pencil");

            assertThat(registerWith(node, new PasswordToken("bob", "guess").text()).err())
                    .contains("the password is wrong");
        }
    }

    private void assertEveryTokenWorks(NodeFixture node) throws IOException {
        for (String token : TOKENS) {
            CliResult result = registerWith(node, token);
            assertThat(result.exitCode()).as("%s: %s", token, result.err()).isZero();
        }
    }

    private CliResult registerWith(NodeFixture node, String token) throws IOException {
        return register(node, "--token-file " + Files.writeString(dir.resolve("token"), token));
    }

    private static CliResult register(NodeFixture node, String options) {
        return CliResult.of(
                "127.0.0.1:" + node.node().clientPort(), "register orders " + options, "");
    }

    private static String webToken(String claims) {
        return "eyJhbGciOiJFUzI1NiJ9.%s.c2ln"
                .formatted(
                        Base64.getUrlEncoder()
                                .withoutPadding()
                                .encodeToString(claims.getBytes(UTF_8)));
    }
}
