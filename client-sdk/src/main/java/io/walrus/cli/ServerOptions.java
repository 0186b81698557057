package io.walrus.cli;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.walrus.client.WalrusClientOptions;
import io.walrus.text.HostPort;
import io.walrus.text.TextFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Which server, and how long to wait for it; may stand before or after the command's name. */
final class ServerOptions {

    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
    private static final int CONNECT_MILLIS_MAX = 3_000;

    /**
     * A node that the line before has started listens after two seconds, on a busy machine five.
     */
    private static final int NODE_STARTS_MILLIS = 5_000;

    private static final int KNOCK_MILLIS = 100;

    @Option(
            names = "--addr",
            paramLabel = "HOST[:PORT]",
            description =
                    "The server's address, or a comma-separated list from which the"
                            + " first reachable server is used. Default: the environment variable"
                            + " WALRUS_ADDR, or 127.0.0.1:8080.")
    private String addresses;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "Timeout for each request, such as 500ms. Default: 10s.")
    private Duration timeout;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description = "Authenticate with the token in this file.")
    private Path tokenFile;

    @Option(
            names = "--tls",
            description =
                    "Use TLS, and trust the certificate authorities of the Java installation.")
    private boolean tls;

    @Option(
            names = "--tls-ca",
            paramLabel = "FILE",
            description = "Use TLS, and trust the certificates in this PEM file.")
    private Path tlsCa;

    @Option(
            names = "--tls-cert",
            paramLabel = "FILE",
            description = "The client certificate (PEM), for servers that require one.")
    private Path tlsCert;

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            description = "The private key (PEM) for --tls-cert.")
    private Path tlsKey;

    /**
     * Like {@link #clientOptions(ServerOptions)}, with the value of {@code WALRUS_ADDR} for the
     * case that neither has {@code --addr}.
     */
    WalrusClientOptions clientOptions(ServerOptions others, String defaultAddress) {
        if (addresses != null || others.addresses != null || defaultAddress.isEmpty()) {
            return clientOptions(others);
        }
        try {
            return clientOptionsAt(defaultAddress, others);
        } catch (IllegalArgumentException invalid) {
            throw new CliFailure(
                    ExitCode.USAGE, "environment variable WALRUS_ADDR: " + invalid.getMessage());
        }
    }

    /** Whether {@code --addr} was given. */
    boolean hasAddresses() {
        return addresses != null;
    }

    /** These, and where they are silent, the others. */
    WalrusClientOptions clientOptions(ServerOptions others) {
        return clientOptionsAt(addresses != null ? addresses : others.addresses, others);
    }

    private WalrusClientOptions clientOptionsAt(@Nullable String where, ServerOptions others) {
        Duration wait =
                timeout != null
                        ? timeout
                        : others.timeout != null ? others.timeout : DEFAULT_TIMEOUT;

        int waitMillis = (int) Math.max(1, Math.min(Integer.MAX_VALUE, wait.toMillis()));
        WalrusClientOptions options =
                new WalrusClientOptions()
                        .setConnectRoundsMax(1)
                        .setStoredOnce(false)
                        .setConnectTimeoutMillis(Math.min(CONNECT_MILLIS_MAX, waitMillis))
                        .setRequestTimeoutMillis(waitMillis);
        Path secret = tokenFile != null ? tokenFile : others.tokenFile;
        if (secret != null) {
            options.setToken(token(secret));
        }
        options.setNetClientOptions(net(others));
        if (where != null) {
            options.setAddresses(where);
        }
        return isThisMachine(options) ? waitingForAStart(options) : options;
    }

    private static boolean isThisMachine(WalrusClientOptions options) {
        return options.getAddresses().stream()
                .map(one -> HostPort.parse(one).host())
                .allMatch(host -> host.startsWith("127.") || host.matches("localhost|::1"));
    }

    private static WalrusClientOptions waitingForAStart(WalrusClientOptions options) {
        return options.setConnectRoundsMax(NODE_STARTS_MILLIS / KNOCK_MILLIS)
                .setReconnectPauseMillisMin(KNOCK_MILLIS)
                .setReconnectPauseMillisMax(KNOCK_MILLIS);
    }

    private NetClientOptions net(ServerOptions others) {
        Path authority = tlsCa != null ? tlsCa : others.tlsCa;
        Path certificate = tlsCert != null ? tlsCert : others.tlsCert;
        Path key = tlsKey != null ? tlsKey : others.tlsKey;
        var net = new NetClientOptions();
        if (!tls && !others.tls && authority == null && certificate == null && key == null) {
            return net;
        }
        net.setSsl(true).setHostnameVerificationAlgorithm("HTTPS");
        if (authority != null) {
            net.setTrustOptions(new PemTrustOptions().addCertValue(pem("--tls-ca", authority)));
        }
        if ((certificate == null) != (key == null)) {
            throw new CliFailure(ExitCode.USAGE, "--tls-cert and --tls-key must be used together");
        }
        if (certificate != null) {
            net.setKeyCertOptions(
                    new PemKeyCertOptions()
                            .setCertValue(pem("--tls-cert", certificate))
                            .setKeyValue(pem("--tls-key", key)));
        }
        return net;
    }

    private static Buffer pem(String flag, Path file) {
        try {
            return Buffer.buffer(TextFile.readBytes(file));
        } catch (IOException unreadable) {
            throw new CliFailure(ExitCode.USAGE, flag + ": cannot read " + file);
        }
    }

    /** In a file, since other users of a machine can see what a command line says. */
    private static String token(Path file) {
        String token;
        try {
            token = TextFile.read(file).strip();
        } catch (NoSuchFileException missing) {
            throw new CliFailure(ExitCode.USAGE, "--token-file " + file + ": no such file");
        } catch (IOException unreadable) {
            throw new CliFailure(
                    ExitCode.USAGE,
                    "--token-file " + file + " cannot be read: " + unreadable.getMessage());
        }
        if (token.isEmpty()) {
            throw new CliFailure(
                    ExitCode.USAGE, "--token-file " + file + " is empty; it must contain a token");
        }
        return token;
    }
}
