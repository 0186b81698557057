package io.walrus.cli.connection;

import io.walrus.cli.input.DurationConverter;
import io.walrus.client.WalrusClientOptions;
import io.walrus.text.HostPort;
import java.time.Duration;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Which server, and how long to wait for it; may stand before or after the command's name. */
public final class ServerOptions {

    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
    private static final int CONNECT_MILLIS_MAX = 3_000;

    /**
     * A node that the line before has started listens after two seconds, on a busy machine five.
     */
    private static final int NODE_STARTS_MILLIS = 5_000;

    private static final int KNOCK_MILLIS = 100;

    @Mixin private final ConnectionOptions connection = new ConnectionOptions();

    @Option(
            names = "--profile",
            paramLabel = "NAME",
            description =
                    "Connect with this profile. Without it or --addr, a command uses WALRUS_ADDR,"
                            + " WALRUS_PROFILE, the current profile, or 127.0.0.1:8080.")
    private String profile;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "Timeout for each request, such as 500ms. Default: 10s.")
    private Duration timeout;

    public ConnectionSettings given() {
        return connection.given().withFlag(ConnectionSetting.PROFILE, profile);
    }

    /** The options of a client, with the timeout of these flags or else of the others. */
    public WalrusClientOptions clientOptions(ConnectionSettings settings, ServerOptions others) {
        Duration wait =
                timeout != null
                        ? timeout
                        : others.timeout != null ? others.timeout : DEFAULT_TIMEOUT;

        int waitMillis = (int) Math.max(1, Math.min(Integer.MAX_VALUE, wait.toMillis()));
        WalrusClientOptions options =
                settings.clientOptions()
                        .setConnectRoundsMax(1)
                        .setStoredOnce(false)
                        .setConnectTimeoutMillis(Math.min(CONNECT_MILLIS_MAX, waitMillis))
                        .setRequestTimeoutMillis(waitMillis);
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
}
