package io.walrus.cli.connection;

import java.util.Locale;

/** The settings that tell a client command which cluster to connect to, and how. */
public enum ConnectionSetting {
    /** The name of a profile, which supplies the other settings. */
    PROFILE("WALRUS_PROFILE"),
    /** The addresses of nodes, separated by commas. */
    ADDR("WALRUS_ADDR"),
    /** The token. It has no flag, because other users of a machine can see a command line. */
    TOKEN("WALRUS_TOKEN"),
    /** A file that contains the token. */
    TOKEN_FILE("WALRUS_TOKEN_FILE"),
    /** The name of the user who logs in. */
    LOGIN("WALRUS_LOGIN"),
    /** That user's password. Like the token, it has no flag. */
    LOGIN_PASSWORD("WALRUS_LOGIN_PASSWORD"),
    /** A file that contains the password. */
    LOGIN_PASSWORD_FILE("WALRUS_LOGIN_PASSWORD_FILE"),
    // The names without CLIENT configure a node, whose environment a command often shares.
    /** Whether to use TLS even if no certificate is named. */
    TLS("WALRUS_CLIENT_TLS"),
    /** A file with the certificates to trust. */
    TLS_CA("WALRUS_CLIENT_TLS_CA"),
    /** A file with the client's certificate. */
    TLS_CERT("WALRUS_CLIENT_TLS_CERT"),
    /** A file with the key of the client's certificate. */
    TLS_KEY("WALRUS_CLIENT_TLS_KEY");

    private final String variable;

    ConnectionSetting(String variable) {
        this.variable = variable;
    }

    /** Returns the environment variable that holds the setting. */
    public String variable() {
        return variable;
    }

    /** The name in a profile, and of the flag without its dashes. */
    public String key() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns whether the value must never be printed. */
    public boolean isSecret() {
        return this == TOKEN || this == LOGIN_PASSWORD;
    }

    boolean isPath() {
        return this == TOKEN_FILE
                || this == LOGIN_PASSWORD_FILE
                || this == TLS_CA
                || this == TLS_CERT
                || this == TLS_KEY;
    }
}
