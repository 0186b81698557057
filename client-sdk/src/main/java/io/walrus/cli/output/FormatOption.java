package io.walrus.cli.output;

import picocli.CommandLine.Option;

/** {@code -o}, for commands that print a table by default. */
public final class FormatOption {

    @Option(
            names = {"-o", "--output", "--format"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description = "Output format: table (default) or json.")
    private OutputFormat format;

    public OutputFormat format() {
        return format;
    }

    public boolean isJson() {
        return format == OutputFormat.JSON;
    }
}
