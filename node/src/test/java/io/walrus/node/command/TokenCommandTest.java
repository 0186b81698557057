package io.walrus.node.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.Origin;
import io.walrus.node.security.access.Tokens;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

final class TokenCommandTest {

    private record Output(int exitCode, String token, String err) {
        String line(String start) {
            return err.lines().filter(line -> line.startsWith(start)).findFirst().orElseThrow();
        }
    }

    @TempDir private Path dir;

    @Test
    void newTokenHasAnEntryThatEarlierReleasesAcceptAndAScramUser() {
        Output made = run("shop", "--read", "orders");

        assertThat(new JsonObject(made.line("{")).fieldNames())
                .containsExactly("name", "sha256", "read");
        assertThat(made.err().strip()).endsWith(made.line("{")).doesNotContain(made.token());
        assertThat(rulesOf(made, made).users()).containsOnlyKeys("shop");
    }

    @Test
    void passwordIsTakenAsItIsWithoutTheEndOfItsLine() throws IOException {
        Output made = run("alice", "--read", "*", "--password-file", file(" pässword \r\n"));
        Tokens rules = rulesOf(made, made);

        assertThat(
                        AccessControl.of(() -> rules)
                                .newGate(Origin.of("127.0.0.1"))
                                .login()
                                .introduce("alice", " pässword "))
                .isTrue();
        assertThat(made.err()).doesNotContain("pässword");
    }

    @Test
    void transactionalIdsMayBeAnyTextOrAPrefix() {
        Output made = run("shop", "--transactions", "Sink: shop/*,till");
        var gate = AccessControl.of(() -> rulesOf(made, made)).newGate(Origin.of("127.0.0.1"));
        gate.login().introduce(made.token());

        assertThat(List.of("Sink: shop/1", "till", "till2"))
                .map(gate::mayUseTransactionalId)
                .containsExactly(true, true, false);
        assertRefused("a transactional id or a prefix", "a", "--transactions", "*-shop");
    }

    @Test
    void existingTokenGetsAUser() throws IOException {
        Output made = run("shop", "--read", "orders");

        Output added = run("till", "--token-file", file(made.token() + "\n"));

        assertThat(added.token()).isEmpty();
        assertThat(rulesOf(made, added).users()).containsOnlyKeys("till");
    }

    @Test
    void mistakesPrintNoEntry() throws IOException {
        assertRefused("use --password-file", "a", "--token-file", file("hunter2"));
        assertRefused("takes no rights", "a", "--read", "*", "--token-file", file("x".repeat(40)));
        assertRefused("one line in", "a", "--read", "*", "--password-file", file(""));
        assertRefused("one line in", "a", "--read", "*", "--password-file", file("a\nb"));
        assertRefused("no such file", "a", "--read", "*", "--password-file", dir + "/none");
        assertRefused("ASCII", "jörg", "--read", "*", "--password-file", file("secret"));
        assertRefused("at least one right", "a", "--password-file", file("secret"));
    }

    @Test
    void secretThatIsTypedInsteadOfAFileIsNotRepeated() {
        assertThat(run("a", "--read", "*", "--password-file", "hunter2").err())
                .contains("no such file")
                .doesNotContain("hunter2");
    }

    private static void assertRefused(String reason, String... arguments) {
        Output refused = run(arguments);

        assertThat(List.of(refused.exitCode(), refused.token())).containsExactly(2, "");
        assertThat(refused.err()).contains(reason).hasLineCount(1);
    }

    private String file(String text) throws IOException {
        return Files.writeString(dir.resolve("secret"), text).toString();
    }

    private static Tokens rulesOf(Output token, Output user) {
        return Tokens.parse(
                "{\"tokens\": [%s], \"scram\": {%s}}".formatted(token.line("{"), user.line("\"")));
    }

    private static Output run(String... arguments) {
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        var command =
                new TokenCommand(
                        new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
        int exitCode = new CommandLine(command).execute(arguments);
        return new Output(exitCode, out.toString(UTF_8).strip(), err.toString(UTF_8));
    }
}
