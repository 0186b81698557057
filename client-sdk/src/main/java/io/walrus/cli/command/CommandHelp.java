package io.walrus.cli.command;

import io.walrus.cli.connection.ServerOptions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * What {@code --help} prints: a command's own options first, behind them those about the server.
 */
public final class CommandHelp extends Help {

    /** Accepted everywhere as another name of {@code --output}, which is the documented one. */
    private static final String UNDOCUMENTED = "--format";

    /** Completed like any option, but described only in the help of {@code walrus} itself. */
    private static final String OLDER_FORM = "--key";

    public CommandHelp(CommandSpec command, ColorScheme colours) {
        super(command, colours);
    }

    /** The options are listed below anyway. */
    @Override
    public String synopsis(int headingLength) {
        return commandSpec().usageMessage().customSynopsis().length > 0
                ? customSynopsis()
                : abbreviatedSynopsis();
    }

    @Override
    public String optionList() {
        List<OptionSpec> own = new ArrayList<>(commandSpec().options());
        List<OptionSpec> server =
                commandSpec().mixins().values().stream()
                        .filter(mixin -> mixin.userObject() instanceof ServerOptions)
                        .flatMap(mixin -> mixin.options().stream())
                        .toList();
        own.removeAll(server);
        own.removeIf(option -> option.longestName().equals(OLDER_FORM));
        own.replaceAll(CommandHelp::documented);
        return optionListExcludingGroups(own)
                + (server.isEmpty()
                        ? ""
                        : "%nConnection options:%n".formatted()
                                + optionListExcludingGroups(server));
    }

    private static OptionSpec documented(OptionSpec option) {
        String[] names =
                Arrays.stream(option.names())
                        .filter(name -> !name.equals(UNDOCUMENTED))
                        .toArray(String[]::new);
        return names.length == 0 || names.length == option.names().length
                ? option
                : OptionSpec.builder(option).names(names).build();
    }
}
