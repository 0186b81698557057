package io.walrus.cli.connection;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The flags that describe a connection, for one command or for a new profile.
 *
 * <p>If no server is listening at a loopback address, a command retries for five seconds.
 */
public final class ConnectionOptions {

    @Option(
            names = "--addr",
            paramLabel = "HOST[:PORT]",
            description =
                    "The server's address, or a comma-separated list from which the"
                            + " first reachable server is used.")
    private @Nullable String addresses;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description = "Authenticate with the token in this file.")
    private @Nullable Path tokenFile;

    @Option(names = "--login", paramLabel = "NAME", description = "Log in as this user.")
    private @Nullable String login;

    @Option(
            names = "--login-password-file",
            paramLabel = "FILE",
            description = "The password for --login. Default: WALRUS_LOGIN_PASSWORD, or a prompt.")
    private @Nullable Path loginPasswordFile;

    @Option(
            names = "--tls",
            description =
                    "Use TLS, and trust the certificate authorities of the Java installation.")
    private boolean tls;

    @Option(
            names = "--tls-ca",
            paramLabel = "FILE",
            description = "Use TLS, and trust the certificates in this PEM file.")
    private @Nullable Path tlsCa;

    @Option(
            names = "--tls-cert",
            paramLabel = "FILE",
            description = "The client certificate (PEM), for servers that require one.")
    private @Nullable Path tlsCert;

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            description = "The private key (PEM) for --tls-cert.")
    private @Nullable Path tlsKey;

    public ConnectionSettings given() {
        return ConnectionSettings.NONE
                .withFlag(ConnectionSetting.ADDR, addresses)
                .withFlag(ConnectionSetting.TOKEN_FILE, tokenFile)
                .withFlag(ConnectionSetting.LOGIN, login)
                .withFlag(ConnectionSetting.LOGIN_PASSWORD_FILE, loginPasswordFile)
                .withFlag(ConnectionSetting.TLS, tls ? "true" : null)
                .withFlag(ConnectionSetting.TLS_CA, tlsCa)
                .withFlag(ConnectionSetting.TLS_CERT, tlsCert)
                .withFlag(ConnectionSetting.TLS_KEY, tlsKey);
    }
}
