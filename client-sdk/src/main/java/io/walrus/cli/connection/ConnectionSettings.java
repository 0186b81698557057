package io.walrus.cli.connection;

import static io.walrus.cli.connection.ConnectionSetting.ADDR;
import static io.walrus.cli.connection.ConnectionSetting.LOGIN_PASSWORD;
import static io.walrus.cli.connection.ConnectionSetting.PROFILE;
import static io.walrus.cli.connection.ConnectionSetting.TLS;
import static io.walrus.cli.connection.ConnectionSetting.TLS_CA;
import static io.walrus.cli.connection.ConnectionSetting.TLS_CERT;
import static io.walrus.cli.connection.ConnectionSetting.TLS_KEY;
import static io.walrus.cli.connection.ConnectionSetting.TOKEN;
import static io.walrus.cli.connection.ConnectionSetting.TOKEN_FILE;
import static io.walrus.cli.output.CliFailure.misused;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.walrus.cli.CliStreams;
import io.walrus.cli.output.CliFailure;
import io.walrus.client.WalrusClientOptions;
import io.walrus.text.HostPort;
import io.walrus.text.PathText;
import io.walrus.text.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Immutable values for some {@link ConnectionSetting}s, and the rules by which flags, the
 * environment and a profile combine. A value that cannot be used causes a {@link CliFailure} that
 * names its source.
 */
public final class ConnectionSettings {

    public static final ConnectionSettings NONE = new ConnectionSettings();

    private final Map<ConnectionSetting, String> values = new EnumMap<>(ConnectionSetting.class);
    private final Map<ConnectionSetting, String> sources = new EnumMap<>(ConnectionSetting.class);

    private ConnectionSettings() {}

    /**
     * Completes the flags of a command from the environment and from a profile. A profile is used
     * only for its own addresses, so its token and certificate cannot reach another cluster.
     */
    public static ConnectionSettings resolve(ConnectionSettings flags, CliStreams streams) {
        var profiles = new Profiles(streams.environment());
        if (flags.has(PROFILE)) {
            // The environment may describe another cluster.
            ConnectionSettings profile = profiles.read(flags.text(PROFILE));
            if (flags.has(ADDR) && !profile.addresses().containsAll(flags.addresses())) {
                throw misused(
                        "--addr must be among the addresses of profile %s (%s), got %s; omit one of the two options"
                                .formatted(
                                        flags.text(PROFILE), profile.text(ADDR), flags.text(ADDR)));
            }
            return flags.over(profile);
        }
        ConnectionSettings given = flags.over(ofEnvironment(streams));
        if (given.has(ADDR)) {
            if (given.has(PROFILE) && !flags.has(ADDR)) {
                throw misused(
                        "WALRUS_ADDR and WALRUS_PROFILE are both set; unset one, or select the cluster with --addr or --profile");
            }
            return given.with(PROFILE, null, "");
        }
        Optional<String> name = given.get(PROFILE).or(profiles::current);
        return name.isEmpty()
                ? given
                : given.over(profiles.read(name.get())).withFlag(PROFILE, name.get());
    }

    /**
     * Whether an address alone describes the connection. This loads few classes, and reads no file.
     */
    public static boolean isAddressEnough(CliStreams streams, boolean hasAddrFlag) {
        for (ConnectionSetting setting : ConnectionSetting.values()) {
            if (setting != ADDR && streams.environment().containsKey(setting.variable())) {
                return false;
            }
        }
        return hasAddrFlag
                || !streams.defaultAddress().isEmpty()
                || !new Profiles(streams.environment()).hasCurrent();
    }

    private static ConnectionSettings ofEnvironment(CliStreams streams) {
        ConnectionSettings found = NONE;
        for (ConnectionSetting setting : ConnectionSetting.values()) {
            String text =
                    setting == ADDR
                            ? streams.defaultAddress()
                            : streams.environment().getOrDefault(setting.variable(), "");
            if (!text.isBlank()) {
                found =
                        found.withText(
                                setting,
                                text,
                                "environment variable " + setting.variable(),
                                streams.environment());
            }
        }
        if (found.has(TOKEN) && found.has(TOKEN_FILE)) {
            throw misused("WALRUS_TOKEN and WALRUS_TOKEN_FILE are both set; unset one of them");
        }
        return found;
    }

    /** Sets a value that was given as a flag, or removes the setting if the value is null. */
    public ConnectionSettings withFlag(ConnectionSetting setting, @Nullable Object value) {
        return with(setting, value, "--" + setting.key());
    }

    /** Sets a value that no argument parser has read. */
    ConnectionSettings withText(
            ConnectionSetting setting,
            String text,
            String source,
            Map<String, String> environment) {
        if (setting == LOGIN_PASSWORD) {
            return with(setting, text, source);
        }
        if (setting == TLS) {
            return switch (text.strip().toLowerCase(Locale.ROOT)) {
                case "true", "1" -> with(TLS, "true", source);
                case "false", "0" -> this;
                default ->
                        throw misused("%s must be true or false, got '%s'".formatted(source, text));
            };
        }
        try {
            return with(
                    setting,
                    setting.isPath() ? PathText.parse(text, environment) : text.strip(),
                    source);
        } catch (IllegalArgumentException refused) {
            throw misused(source + ": " + refused.getMessage());
        }
    }

    private ConnectionSettings with(
            ConnectionSetting setting, @Nullable Object value, String source) {
        ConnectionSettings changed = over(NONE);
        changed.values.compute(setting, (same, old) -> value == null ? null : value.toString());
        changed.sources.compute(setting, (same, old) -> value == null ? null : source);
        return changed;
    }

    /** Returns these settings, completed by the weaker ones. */
    public ConnectionSettings over(ConnectionSettings weaker) {
        var merged = new ConnectionSettings();
        merged.values.putAll(weaker.values);
        merged.sources.putAll(weaker.sources);
        merged.values.keySet().removeAll(Credentials.overridden(this, weaker));
        merged.values.putAll(values);
        merged.sources.putAll(sources);
        return merged;
    }

    public boolean has(ConnectionSetting setting) {
        return values.containsKey(setting);
    }

    public Optional<String> get(ConnectionSetting setting) {
        return Optional.ofNullable(values.get(setting));
    }

    /** Returns a value that is known to be set. */
    public String text(ConnectionSetting setting) {
        return get(setting).orElseThrow();
    }

    /** Returns where a value that is set came from, such as {@code --addr}. */
    public String source(ConnectionSetting setting) {
        return Objects.requireNonNull(sources.get(setting));
    }

    public boolean hasSameValues(ConnectionSettings other) {
        return values.equals(other.values);
    }

    /** Whether these settings name every server that the others may have connected to. */
    public boolean namesServersOf(ConnectionSettings others) {
        return servers().containsAll(others.servers());
    }

    private List<HostPort> servers() {
        return addresses().stream()
                .map(HostPort::parse)
                .map(ConnectionSettings::canonical)
                .toList();
    }

    private static HostPort canonical(HostPort address) {
        return new HostPort(
                address.host().equals("localhost") ? "127.0.0.1" : address.host(),
                address.port() == 0 ? WalrusClientOptions.DEFAULT_PORT : address.port());
    }

    public boolean usesTls() {
        return has(TLS) || has(TLS_CA) || has(TLS_CERT) || has(TLS_KEY);
    }

    public List<String> addresses() {
        var options = new WalrusClientOptions();
        try {
            get(ADDR).ifPresent(options::setAddresses);
        } catch (IllegalArgumentException invalid) {
            throw misused(source(ADDR) + ": " + invalid.getMessage());
        }
        return options.getAddresses();
    }

    /** Reads the files that the settings name. */
    public WalrusClientOptions clientOptions() {
        return Credentials.addTo(new WalrusClientOptions().setAddresses(addresses()), this)
                .setNetClientOptions(net());
    }

    NetClientOptions net() {
        var net = new NetClientOptions();
        if (!usesTls()) {
            return net;
        }
        net.setSsl(true).setHostnameVerificationAlgorithm("HTTPS");
        if (has(TLS_CA)) {
            var trusted = new PemTrustOptions();
            addPem(TLS_CA, trusted::addCertPath, trusted::addCertValue);
            net.setTrustOptions(trusted);
        }
        if (has(TLS_CERT) != has(TLS_KEY)) {
            throw misused(
                    "--tls-cert and --tls-key must be used together, got only "
                            + source(has(TLS_CERT) ? TLS_CERT : TLS_KEY));
        }
        if (has(TLS_CERT)) {
            var own = new PemKeyCertOptions();
            addPem(TLS_CERT, own::setCertPath, own::setCertValue);
            addPem(TLS_KEY, own::setKeyPath, own::setKeyValue);
            net.setKeyCertOptions(own);
        }
        return net;
    }

    /** A pipe can be read only once. */
    boolean isRegularFile(ConnectionSetting setting) {
        return has(setting) && Files.isRegularFile(Path.of(text(setting)));
    }

    /** With a path, the client finds a renewed file, but it cannot convert another encoding. */
    private void addPem(
            ConnectionSetting setting, Consumer<String> byPath, Consumer<Buffer> byValue) {
        Buffer converted = pem(setting);
        Path file = Path.of(text(setting)).toAbsolutePath();
        if (isRegularFile(setting) && file.toFile().length() == converted.length()) {
            byPath.accept(file.toString());
        } else {
            byValue.accept(converted);
        }
    }

    private Buffer pem(ConnectionSetting setting) {
        Path file = Path.of(text(setting));
        try {
            return Buffer.buffer(TextFile.readBytes(file));
        } catch (IOException failure) {
            throw misused(
                    "%s: cannot read %s: %s"
                            .formatted(source(setting), file, TextFile.reasonOf(file, failure)));
        }
    }
}
