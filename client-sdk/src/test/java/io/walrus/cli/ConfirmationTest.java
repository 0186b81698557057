package io.walrus.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.command.Confirmation;
import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Destructive commands ask in the same way, but never stop a script that a release let run. */
class ConfirmationTest extends CliAtServer {

    private static final Set<String> DESTRUCTIVE =
            Set.of("delete", "remove", "leave", "purge", "trim", "prune", "abort", "skip", "move");

    @CommandLine.Command(name = "node")
    private static final class Node {}

    @BeforeEach
    void acceptEverything() {
        useServer(request -> new Reply.Ok());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "topic delete t",
                "group delete t g",
                "group move t g end",
                "cursor delete t c"
            })
    void personWhoDeclinesChangesNothing(String line) {
        CliRun run = run(typing("\n"), line);

        assertThat(run.err())
                .matches("This .*\\.\\RContinue\\? \\[y/N] walrus: nothing was changed\\R");
        assertThat(run.exitCode()).isEqualTo(ExitCode.REFUSED);
        assertThat(changesReceived()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "node remove 2 --force",
                "node leave",
                "restore --abort",
                "profile delete p"
            })
    void scriptAtATerminalIsNotAsked(String line) {
        useServer(request -> new Reply.Err(ErrorCode.FORBIDDEN, "not today"));
        String[] words = ("--addr " + server.address() + " " + line).split(" ");

        CliRun piped = withNode(new CliRun()).run(words);
        CliRun atTerminal = withNode(typing("")).run(words);

        assertThat(atTerminal.err()).isEqualTo(piped.err()).containsAnyOf("not today", "profile");
    }

    @Test
    void personConfirmsWithAnAnswerOrWithTheOption() {
        assertThat(run(typing("yes\n"), "topic delete a").exitCode()).isZero();
        assertThat(run(typing(""), "topic delete b --yes").errLines()).containsExactly("OK");

        assertThat(changesReceived())
                .containsExactly(new Command.Delete("a"), new Command.Delete("b"));
    }

    @Test
    void scriptNeedsTheOptionOnlyWhereItAlwaysDid() {
        assertThat(run(new CliRun().input("y\n"), "topic delete t").exitCode())
                .isEqualTo(ExitCode.USAGE);
        assertThat(run(new CliRun(), "node remove 2").exitCode()).isZero();

        assertThat(changesReceived()).containsExactly(new Command.Remove(2, false));
    }

    @Test
    void optionDoesNotConfirmTheNextLineOfThePrompt() {
        String lines = "topic delete a --yes\ntopic delete b\ntopic purge c --yes\ntopic purge d\n";

        CliRun run = new CliRun().input(lines).run("--addr", server.address());

        assertThat(run.errLines()).filteredOn(line -> line.contains("add --yes")).hasSize(2);
    }

    @Test
    void everyDestructiveCommandHasTheSharedOption() {
        check(
                WalrusCommandLine.create(
                        CliRun.silentStreams(), WalrusCommandLine.withMemberCommands(new Node())));
    }

    private static void check(CommandLine command) {
        OptionSpec yes = command.getCommandSpec().findOption("--yes");
        if (yes != null || DESTRUCTIVE.contains(command.getCommandName())) {
            assertThat(yes)
                    .as(command.getCommandSpec().qualifiedName())
                    .extracting(option -> ((Field) option.userObject()).getDeclaringClass())
                    .isEqualTo(Confirmation.class);
        }
        command.getSubcommands().values().forEach(ConfirmationTest::check);
    }

    private static CliRun typing(String answer) {
        return new CliRun().atTerminal(Path.of("never-written")).input(answer);
    }

    private static CliRun withNode(CliRun run) {
        return run.with(WalrusCommandLine.withMemberCommands(new Node()));
    }

    private CliRun run(CliRun how, String line) {
        return withNode(how).run((line + " --addr " + server.address()).split(" "));
    }
}
