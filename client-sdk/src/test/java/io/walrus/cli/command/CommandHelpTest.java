package io.walrus.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** All commands describe themselves in one style, and name their options alike. */
class CommandHelpTest {

    private final List<CommandLine> commands = new ArrayList<>();

    CommandHelpTest() {
        add(WalrusCommandLine.create(CliStreams.ofProcess(Map.of())));
    }

    private void add(CommandLine command) {
        commands.add(command);
        command.getSubcommands().values().forEach(this::add);
    }

    @Test
    void descriptionsBeginWithAnImperative() {
        assertThat(commands)
                .extracting(command -> command.getCommandSpec().usageMessage().description()[0])
                .noneMatch(text -> text.matches("[A-Z][a-z]+s .*"));
    }

    @Test
    void olderFormsAreDescribedOnce() {
        assertThat(commands)
                .filteredOn(
                        command -> command.getUsageMessage().matches("(?s).*(SEGMENT|--key[ =]).*"))
                .extracting(CommandLine::getCommandName)
                .containsExactly("walrus");
    }

    @Test
    void everyOutputFormatHasBothLongNamesAndOneOfThemIsDocumented() {
        int found = 0;
        for (CommandLine command : commands) {
            OptionSpec format = command.getCommandSpec().findOption("-o");
            if (format != null) {
                found++;
                assertThat(format.names()).contains("--output", "--format");
                assertThat(command.getUsageMessage())
                        .contains("-o, --output=FORMAT")
                        .doesNotContain("--format");
            }
        }
        assertThat(found).isGreaterThan(5);
    }
}
