package io.walrus.cli;

import picocli.CommandLine.Option;

/** What a command that shows entries writes behind each. */
final class OutputOptions {

    @Option(
            names = "--separator",
            paramLabel = "SEP",
            converter = Separator.Converter.class,
            description =
                    "The separator to print after each entry, such as '\\0', or '' for none. Default: a newline.")
    private Separator separator = Separator.NEWLINE;

    Separator separator() {
        return separator;
    }
}
