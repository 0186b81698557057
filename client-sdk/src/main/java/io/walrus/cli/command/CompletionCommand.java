package io.walrus.cli.command;

import java.util.List;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus completion bash|zsh}: a script for a shell. */
@CommandLine.Command(
        name = "completion",
        description = "Print a shell script that enables Tab completion.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "The script requires a command or alias named walrus. To load it in bash or zsh, run:",
            "  source <(walrus completion bash)"
        })
public final class CompletionCommand implements Runnable {

    private static final List<String> SHELLS = List.of("bash", "zsh");

    @ParentCommand private WalrusCommand root;
    @Spec private CommandSpec spec;

    @Parameters(paramLabel = "SHELL", description = "The shell: bash or zsh.")
    private String shell;

    @Override
    public void run() {
        if (!SHELLS.contains(shell)) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "SHELL must be bash or zsh, got '" + shell + "'");
        }
        // One script serves both: it turns zsh's bash completion on by itself.
        root.writeLine(AutoComplete.bash("walrus", spec.root().commandLine()).stripTrailing());
    }
}
