package io.walrus.cli.connection;

import static io.walrus.cli.connection.ConnectionSetting.LOGIN;
import static io.walrus.cli.connection.ConnectionSetting.LOGIN_PASSWORD;
import static io.walrus.cli.connection.ConnectionSetting.LOGIN_PASSWORD_FILE;
import static io.walrus.cli.connection.ConnectionSetting.TOKEN;
import static io.walrus.cli.connection.ConnectionSetting.TOKEN_FILE;
import static io.walrus.cli.output.CliFailure.misused;

import io.vertx.core.Future;
import io.walrus.cli.CliStreams;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.PasswordToken;
import io.walrus.internal.TokenReload;
import io.walrus.internal.WebTokens;
import io.walrus.text.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Reads the token, or the user and password, that a connection's settings name. */
public final class Credentials {
    private Credentials() {}

    /** Returns the weaker settings that must not be mixed with the stronger ones. */
    static Set<ConnectionSetting> overridden(
            ConnectionSettings stronger, ConnectionSettings weaker) {
        if (stronger.has(TOKEN)
                || stronger.has(TOKEN_FILE)
                || (stronger.has(LOGIN)
                        && weaker.has(LOGIN)
                        && !stronger.get(LOGIN).equals(weaker.get(LOGIN)))) {
            return Set.of(TOKEN, TOKEN_FILE, LOGIN, LOGIN_PASSWORD, LOGIN_PASSWORD_FILE);
        }
        var replaced = EnumSet.noneOf(ConnectionSetting.class);
        if (stronger.has(LOGIN)) {
            replaced.addAll(Set.of(TOKEN, TOKEN_FILE));
        }
        if (hasPassword(stronger)) {
            replaced.addAll(Set.of(LOGIN_PASSWORD, LOGIN_PASSWORD_FILE));
        }
        return Collections.unmodifiableSet(replaced);
    }

    /** Asks at the terminal for a password that the settings lack. */
    public static ConnectionSettings prompted(ConnectionSettings settings, CliStreams streams) {
        check(settings);
        if (!settings.has(LOGIN) || hasPassword(settings) || !streams.inIsTerminal()) {
            return settings;
        }
        return Optional.ofNullable(System.console())
                .map(console -> console.readPassword("Password for %s: ", settings.text(LOGIN)))
                .map(typed -> settings.withFlag(LOGIN_PASSWORD, new String(typed)))
                .orElse(settings);
    }

    /**
     * Checks the settings of a new profile, and replaces files of lasting secrets with their
     * contents.
     */
    public static ConnectionSettings forProfile(ConnectionSettings settings) {
        check(settings);
        settings.addresses();
        settings.net();
        String token = token(settings).orElse(null);
        if (token != null && isRenewable(settings, token)) {
            return settings;
        }
        return settings.withFlag(TOKEN_FILE, null)
                .withFlag(TOKEN, token)
                .withFlag(LOGIN_PASSWORD_FILE, null)
                .withFlag(LOGIN_PASSWORD, password(settings).orElse(null));
    }

    static WalrusClientOptions addTo(WalrusClientOptions options, ConnectionSettings settings) {
        check(settings);
        if (settings.has(LOGIN)) {
            String password = password(settings).orElse("");
            if (password.isEmpty()) {
                throw misused(
                        settings.source(LOGIN)
                                + " needs a password; use --login-password-file or WALRUS_LOGIN_PASSWORD, or type it at a terminal");
            }
            return reloading(options.setLogin(settings.text(LOGIN), password), settings);
        }
        String token = token(settings).orElse("");
        return isRenewable(settings, token)
                ? options.setTokenSupplier(() -> reread(settings))
                : reloading(options.setToken(token), settings);
    }

    private static WalrusClientOptions reloading(
            WalrusClientOptions options, ConnectionSettings settings) {
        TokenReload reload = () -> reread(settings);
        return settings.isRegularFile(TOKEN_FILE) || settings.isRegularFile(LOGIN_PASSWORD_FILE)
                ? options.setTokenSupplier(reload)
                : options;
    }

    private static Future<String> reread(ConnectionSettings settings) {
        return Future.fromCompletionStage(
                CompletableFuture.supplyAsync(() -> currentToken(settings)));
    }

    private static String currentToken(ConnectionSettings settings) {
        return settings.has(LOGIN)
                ? new PasswordToken(settings.text(LOGIN), password(settings).orElseThrow()).text()
                : token(settings).orElseThrow();
    }

    private static boolean isRenewable(ConnectionSettings settings, String token) {
        return settings.isRegularFile(TOKEN_FILE) && WebTokens.expiryMillis(token).isPresent();
    }

    private static void check(ConnectionSettings settings) {
        refuseBoth(settings, LOGIN, TOKEN);
        refuseBoth(settings, LOGIN, TOKEN_FILE);
        refuseBoth(settings, LOGIN_PASSWORD, LOGIN_PASSWORD_FILE);
        if (hasPassword(settings) && !settings.has(LOGIN)) {
            throw misused(
                    settings.source(
                                    settings.has(LOGIN_PASSWORD)
                                            ? LOGIN_PASSWORD
                                            : LOGIN_PASSWORD_FILE)
                            + " needs a user; add --login NAME");
        }
        if (settings.has(LOGIN) && !settings.text(LOGIN).matches("[^:]+")) {
            throw misused(
                    settings.source(LOGIN)
                            + " must be a user name without a colon; pass the password with --login-password-file");
        }
    }

    private static void refuseBoth(
            ConnectionSettings settings, ConnectionSetting one, ConnectionSetting other) {
        if (settings.has(one) && settings.has(other)) {
            throw misused(
                    "%s and %s are both set; use only one of them"
                            .formatted(settings.source(one), settings.source(other)));
        }
    }

    private static boolean hasPassword(ConnectionSettings settings) {
        return settings.has(LOGIN_PASSWORD) || settings.has(LOGIN_PASSWORD_FILE);
    }

    private static Optional<String> token(ConnectionSettings settings) {
        return settings.has(TOKEN_FILE)
                ? Optional.of(read(settings, TOKEN_FILE, "token").strip())
                : settings.get(TOKEN);
    }

    /** Spaces may be part of a password, so only the line break is removed. */
    private static Optional<String> password(ConnectionSettings settings) {
        return settings.has(LOGIN_PASSWORD_FILE)
                ? Optional.of(
                        read(settings, LOGIN_PASSWORD_FILE, "password")
                                .replaceFirst("[\\r\\n]+\\z", ""))
                : settings.get(LOGIN_PASSWORD);
    }

    private static String read(
            ConnectionSettings settings, ConnectionSetting setting, String what) {
        Path file = Path.of(settings.text(setting));
        String named = settings.source(setting) + " " + file;
        try {
            String text = TextFile.read(file);
            if (text.isBlank()) {
                throw misused(named + " is empty; it must contain a " + what);
            }
            return text;
        } catch (IOException failure) {
            throw misused(named + ": " + TextFile.reasonOf(file, failure));
        }
    }
}
