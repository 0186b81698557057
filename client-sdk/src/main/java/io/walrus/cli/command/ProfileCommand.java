package io.walrus.cli.command;

import static io.walrus.cli.connection.ConnectionSetting.ADDR;
import static io.walrus.cli.connection.ConnectionSetting.TOKEN;
import static io.walrus.cli.connection.ConnectionSetting.TOKEN_FILE;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.connection.ConnectionOptions;
import io.walrus.cli.connection.ConnectionSetting;
import io.walrus.cli.connection.ConnectionSettings;
import io.walrus.cli.connection.Credentials;
import io.walrus.cli.connection.Profiles;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.cli.output.FailureWording;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.text.JsonText;
import java.nio.file.Files;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus profile …}: keeps the settings of connections under names. */
@Command(
        name = "profile",
        description = "Save the address, token and TLS settings of a cluster under a name.",
        footer = {
            "",
            "A command uses the profile that --profile or WALRUS_PROFILE names, or else the current one."
                    + " It uses no profile if only --addr or WALRUS_ADDR selects the server."
        })
public final class ProfileCommand extends Subcommand.Parent {

    private static final String NAME = "The name of the profile.";

    @Command(
            name = "create",
            description =
                    "Create a profile. It stores a copy of the token or password, and the paths of the TLS files.",
            mixinStandardHelpOptions = true)
    void create(
            @Parameters(paramLabel = "NAME", description = NAME) String name,
            @Mixin ConnectionOptions options,
            @Option(names = "--use", description = "Make it the current profile.") boolean isUsed,
            @Option(names = "--replace", description = "Replace an existing profile of this name.")
                    boolean replaces) {
        ConnectionSettings flags = options.given().over(root().flags());
        if (!flags.has(ADDR)) {
            throw CliFailure.misused("a profile needs an address; add --addr HOST:PORT");
        }
        if (!replaces && Files.exists(profiles().fileOf(name))) {
            throw CliFailure.refused(
                    "profile " + name + " already exists; add --replace to replace it");
        }
        profiles().write(name, Credentials.forProfile(flags));
        if (isUsed || isCurrent(name)) {
            use(name, false);
        } else {
            root().note(
                            "OK: created profile %s. Use it with --profile %1$s, or run 'walrus profile use %1$s'."
                                    .formatted(name));
        }
    }

    @Command(
            name = "use",
            description = "Make a profile the current one, which commands use by default.",
            mixinStandardHelpOptions = true)
    void use(
            @Parameters(paramLabel = "NAME", arity = "0..1", description = NAME)
                    @Nullable String name,
            @Option(names = "--none", description = "Use no profile by default.") boolean isNone) {
        if (isNone == (name != null)) {
            throw CliFailure.misused("profile use requires either NAME or --none");
        }
        String result =
                name == null
                        ? "no profile is current"
                        : "the current profile is %s (%s)"
                                .formatted(name, profiles().read(name).text(ADDR));
        profiles().setCurrent(name);
        root().note("OK: " + result);
        for (ConnectionSetting setting : ConnectionSetting.values()) {
            if (name != null
                    && !root().streams()
                            .environment()
                            .getOrDefault(setting.variable(), "")
                            .isBlank()) {
                root().note(
                                "warning: %s is set, and overrides the current profile"
                                        .formatted(setting.variable()));
            }
        }
    }

    @Command(name = "list", description = "List the profiles.", mixinStandardHelpOptions = true)
    int list(@Mixin FormatOption output) {
        var json = new JsonArray();
        var table =
                new TextTable()
                        .words("PROFILE")
                        .words("CURRENT")
                        .words("ADDR")
                        .words("TLS")
                        .words("TOKEN");
        int exitCode = ExitCode.OK;
        for (String name : profiles().names()) {
            try {
                ConnectionSettings profile = profiles().read(name);
                json.add(shown(name, profile));
                table.row(
                        name,
                        word(isCurrent(name)),
                        profile.text(ADDR),
                        word(profile.usesTls()),
                        word(profile.has(TOKEN) || profile.has(TOKEN_FILE)));
            } catch (CliFailure unreadable) {
                root().note("walrus: " + unreadable.getMessage());
                exitCode = ExitCode.REFUSED;
            }
        }
        if (output.isJson()) {
            root().writeJson(json);
        } else if (!json.isEmpty()) {
            root().writeLine(table.text());
        } else if (exitCode == ExitCode.OK) {
            root().note(
                            "There are no profiles. Create one with 'walrus profile create NAME --addr HOST:PORT'.");
        }
        return exitCode;
    }

    @Command(
            name = "show",
            description = "Show the settings of a profile, without its token.",
            mixinStandardHelpOptions = true)
    void show(
            @Parameters(
                            paramLabel = "NAME",
                            arity = "0..1",
                            description =
                                    "The name of the profile. Default: the one that commands use.")
                    @Nullable String given,
            @Mixin FormatOption output) {
        Optional<String> name =
                Optional.ofNullable(given)
                        .or(
                                () ->
                                        ConnectionSettings.resolve(root().flags(), root().streams())
                                                .get(ConnectionSetting.PROFILE));
        if (name.isEmpty()) {
            throw CliFailure.misused(
                    "no profile is in use; name one, as in 'walrus profile show NAME'");
        }
        JsonObject json = shown(name.get(), profiles().read(name.get()));
        var table = new TextTable().words("SETTING").words("VALUE");
        json.forEach(field -> table.row(field.getKey(), field.getValue()));
        root().writeLine(output.isJson() ? JsonText.encode(json) : table.text());
    }

    @Command(name = "delete", description = "Delete a profile.", mixinStandardHelpOptions = true)
    void delete(
            @Parameters(paramLabel = "NAME", description = NAME) String name,
            @Mixin Confirmation confirmation) {
        confirmation.askAtPrompt(root(), "permanently deletes profile " + name);
        boolean wasCurrent = isCurrent(name);
        if (wasCurrent) {
            profiles().setCurrent(null);
        }
        profiles().delete(name);
        root().note(
                        "OK: deleted profile "
                                + name
                                + (wasCurrent ? "; no profile is current now" : ""));
    }

    private JsonObject shown(String name, ConnectionSettings profile) {
        var json = new JsonObject().put("name", name).put("current", isCurrent(name));
        for (ConnectionSetting setting : Profiles.settings()) {
            profile.get(setting)
                    .ifPresent(
                            text ->
                                    json.put(
                                            setting.key(),
                                            setting.isSecret() ? FailureWording.HIDDEN : text));
        }
        return json.put(ConnectionSetting.TLS.key(), profile.usesTls())
                .put("file", profiles().fileOf(name).toString());
    }

    private static String word(boolean isSet) {
        return isSet ? "yes" : "no";
    }

    private boolean isCurrent(String name) {
        return profiles().current().filter(name::equals).isPresent();
    }

    private Profiles profiles() {
        return new Profiles(root().streams().environment());
    }
}
