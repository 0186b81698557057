package io.walrus.cli.repl;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliRun;
import io.walrus.client.KeyedEntry;
import io.walrus.scripted.ClosedPort;
import io.walrus.scripted.ScriptedLog;
import io.walrus.scripted.ScriptedServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class ReplTest {

    private final Vertx vertx = Vertx.vertx();
    private final ScriptedLog log = new ScriptedLog();
    private final ScriptedServer server = ScriptedServer.answering(vertx, log);

    @TempDir private Path directory;

    @AfterEach
    void closeVertx() {
        ScriptedServer.await(vertx.close());
    }

    @Test
    void linesOfAPipeAreCarriedOutInOrderOverOneConnection() {
        CliRun run = piped("register t\nput t hello world\nGET t\nstate t\nexit\nregister never\n");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).isEqualTo("hello world\n{\"current_segment\": 1}\n");
        assertThat(run.err()).isEqualTo("OK\nOK\n");
        assertThat(server.connections()).isEqualTo(1);
        assertThat(server.received()).hasSize(5);
    }

    @Test
    void dataIsTheRestOfTheLineLessOnePairOfQuotes() {
        piped(
                """
                register t
                put t "two words"
                put t 'it''s'
                put t "
                put t -
                put t --file x
                put t   spaces
                put t ""
                put t \\n
                """);

        assertThat(log.entries("t"))
                .extracting(Buffer::toString)
                .containsExactly(
                        "two words", "it''s", "\"", "-", "--file x", "  spaces", "", "\\n");
    }

    @Test
    void aTopicMayStandInQuotesAsDataMay() {
        CliRun run = piped("register 't'\nput \"t\" \"hello\"\nget \"t\"\n");

        assertThat(run.out()).isEqualTo("hello\n");
        assertThat(run.exitCode()).isZero();
    }

    @Test
    void aLineMayBeginWithTheNameOfTheProgramAsInAShell() {
        CliRun run = piped("walrus register t\nwalrus put t walrus put\nwalrus\nget t\n");

        assertThat(run.out()).isEqualTo("walrus put\n");
        assertThat(run.exitCode()).isZero();
    }

    @Test
    void bytesOfAPipePassAsTheyAre() {
        piped("register t\nput t \u00ff\u0001\u00c3(\r\n");

        assertThat(log.entries("t"))
                .containsExactly(
                        Buffer.buffer("\u00ff\u0001\u00c3(".getBytes(StandardCharsets.ISO_8859_1)));
    }

    @Test
    void failedLineOfAPipeEndsNothingButDecidesTheExitCode() {
        CliRun run = piped("put nope x\nnonsense\nregister t\n\n");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains("unknown topic nope").contains("nonsense").endsWith("OK\n");
    }

    @Test
    void putWithoutDataAndWithABadTopicAreUsageErrors() {
        assertThat(piped("put t\n").exitCode()).isEqualTo(2);
        assertThat(piped("put a/b x\n").err()).contains("'a/b'");
    }

    @Test
    void unreachableServerEndsAPipeAtOnce() throws IOException {
        int port = ClosedPort.next();

        CliRun run = new CliRun().input("get t\nget t\nget t\n").run("--addr", "127.0.0.1:" + port);

        assertThat(run.exitCode()).isEqualTo(3);
        assertThat(run.errLines()).hasSize(1);
    }

    @Test
    void helpListsTheCommands() {
        assertThat(piped("help\n").err()).contains("register TOPIC").contains("exit");
    }

    @Test
    void wrongAddressIsAUsageErrorBeforeAnyPrompt() {
        CliRun run = new CliRun().run("--addr", "host:http");

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("host:http");
    }

    @Test
    void dumbTerminalIsServedAndTheHistoryIsKept() throws IOException {
        Path history = directory.resolve("history");

        CliRun run =
                new CliRun()
                        .atTerminal(history)
                        .input("register t\nput t \"back\\slash !x\"\nbad\nget t\nexit\n")
                        .run("--addr", server.address());

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).as(run.err()).isEqualTo("back\\slash !x\n");
        assertThat(Files.readString(history)).contains("register t").contains("get t");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void historyIsPrivateAndHasNoToken() throws IOException {
        Path history = Files.createFile(directory.resolve("history"));
        Files.setPosixFilePermissions(history, PosixFilePermissions.fromString("rw-r--r--"));

        new CliRun()
                .atTerminal(history)
                .input("auth wt-" + "x".repeat(43) + "\nregister t\n")
                .run("--addr", server.address());

        assertThat(Files.readString(history)).contains("register t").doesNotContain("wt-");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(history)))
                .isEqualTo("rw-------");
    }

    @Test
    void commandThatNamesThePromptsServerInAnotherWayRuns() throws IOException {
        Path token = Files.writeString(directory.resolve("token"), "secret");

        CliRun renamed = piped("register t --addr localhost:" + server.port() + ",127.0.0.1:1\n");
        CliRun withToken = piped("register t --token-file " + token + "\n");

        assertThat(renamed.exitCode()).as(renamed.err()).isZero();
        assertThat(renamed.err()).doesNotContain("warning");
        assertThat(withToken.exitCode()).as(withToken.err()).isZero();
        assertThat(withToken.err()).contains("token and TLS options are ignored");
    }

    @Test
    void commandForAnotherServerIsNotSentToTheServerOfThePrompt() {
        CliRun run = piped("register t --addr 127.0.0.1:1\n");

        assertThat(run.err()).contains("the prompt stays connected to " + server.address());
        assertThat(server.received()).isEmpty();
        assertThat(piped("register t --addr " + server.address() + "\n").exitCode()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "put t --key 17 milk",
                "put t --key=17 'milk'",
                "put t  --key '17' milk",
                "put --key 17 t milk",
                "put --key=17 t milk"
            })
    void keyOptionOfPutIsNotStoredAsText(String line) {
        CliRun run = piped("register t\n" + line + "\n");

        assertThat(run.err()).isEqualTo("OK\nOK\n");
        assertThat(log.entries("t"))
                .containsExactly(new KeyedEntry("17", Buffer.buffer("milk")).write());
    }

    @Test
    void keyWithoutDataIsRefused() {
        CliRun run = piped("register t\nput t --key 17\nput t --key\n");

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("put TOPIC [--record-key KEY] DATA");
        assertThat(log.entries("t")).isEmpty();
    }

    @Test
    void optionInUnquotedDataIsStoredWithAWarning() {
        CliRun run =
                piped("register t\nput t milk --key 17\nput t '--key 17 milk'\nput t --other\n");

        assertThat(log.entries("t"))
                .extracting(Buffer::toString)
                .containsExactly("milk --key 17", "--key 17 milk", "--other");
        assertThat(run.errLines())
                .filteredOn(line -> !line.equals("OK"))
                .singleElement()
                .asString()
                .contains("--key was stored as part of the entry");
    }

    @Test
    void unclosedQuoteIsStoredWithAWarning() {
        CliRun run = piped("register t\nput t \"open\nput t \"a\",1\nput t 'closed'\nput t it's\n");

        assertThat(log.entries("t"))
                .extracting(Buffer::toString)
                .containsExactly("\"open", "\"a\",1", "closed", "it's");
        assertThat(run.errLines())
                .filteredOn(line -> !line.equals("OK"))
                .singleElement()
                .asString()
                .contains("a quote that is not closed");
    }

    @Test
    void hintsNameTheHelpOfThePrompt() {
        assertThat(piped("bogus\ntopic create\n").errLines())
                .filteredOn(line -> line.startsWith("Try"))
                .containsExactly(
                        "Try 'help' for more information.",
                        "Try 'help topic create' for more information.");
    }

    @Test
    void helpFollowsNestedCommandsInTheShellAndAtThePrompt() {
        assertThat(CliRun.of("help", "group", "take").out()).startsWith("Usage: walrus group take");
        assertThat(piped("help group take\n").out()).startsWith("Usage: walrus group take");
        assertThat(CliRun.of("help").out()).isEqualTo(CliRun.of("--help").out());

        CliRun unknown = CliRun.of("help", "group", "tak");
        assertThat(unknown.exitCode()).isEqualTo(2);
        assertThat(unknown.err()).contains("'walrus group' has no subcommand 'tak'");
    }

    @Test
    void getAcceptsTheShortFormOfFollow() {
        assertThat(piped("register t\nput t a\nget t -f --until-idle 50ms\n").out())
                .isEqualTo("a\n");
        assertThat(CliRun.of("tail", "--help").out()).contains("-f, --follow");
    }

    @ParameterizedTest
    @ValueSource(strings = {"file/history", "folder"})
    void unusableHistoryFileCausesOneWarning(String history) throws IOException {
        Files.createFile(directory.resolve("file"));
        Files.createDirectory(directory.resolve("folder"));

        CliRun run =
                new CliRun()
                        .atTerminal(directory.resolve(history))
                        .input("register t\nput t a\nget t\nexit\n")
                        .run("--addr", server.address());

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.out()).isEqualTo("a\n");
        assertThat(run.err())
                .containsOnlyOnce("cannot use the history file")
                .doesNotContain("Exception");
    }

    @Test
    void endOfInputLeavesThePrompt() {
        assertThat(
                        new CliRun()
                                .atTerminal(directory.resolve("h"))
                                .input("")
                                .run("--addr", server.address())
                                .exitCode())
                .isZero();
    }

    @Test
    void lineIsSplitIntoWordsAndData() {
        assertThat(ReplLine.parse("  PUT  t  x y "))
                .isEqualTo(new ReplLine(List.of("put", "t", "x", "y"), " x y "));
        assertThat(ReplLine.parse("get T").data()).isNull();
        assertThat(ReplLine.parse("   ").isBlank()).isTrue();
        assertThat(ReplLine.parse("Quit").isExit()).isTrue();
    }

    private CliRun piped(String input) {
        return new CliRun().input(input).run("--addr", server.address());
    }
}
