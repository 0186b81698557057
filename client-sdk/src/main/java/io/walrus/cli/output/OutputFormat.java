package io.walrus.cli.output;

/** How a command shows what it found: for a person, or as the server's JSON for a program. */
public enum OutputFormat {
    TABLE,
    JSON
}
