package io.walrus.cli.connection;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.output.CliFailure;
import io.walrus.text.JsonText;
import io.walrus.text.PathText;
import io.walrus.text.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The named profiles of a user. Each is a JSON file in {@code ~/.config/walrus/profiles}, and the
 * file {@code current} beside them names the one that is in use. Every failure is a {@link
 * CliFailure}.
 */
public final class Profiles {

    private static final String SUFFIX = ".json";
    private static final String CURRENT = "current";
    private static final String NAME = "[A-Za-z0-9][A-Za-z0-9._-]{0,63}";

    private final Map<String, String> environment;

    /** Null if the environment names no home directory. */
    private final @Nullable Path directory;

    public Profiles(Map<String, String> environment) {
        this.environment = environment;
        String configHome = environment.getOrDefault("XDG_CONFIG_HOME", "");
        Optional<Path> home = PathText.home(environment);
        if (Path.of(configHome).isAbsolute()) {
            directory = Path.of(configHome, "walrus", "profiles");
        } else {
            directory = home.isPresent() ? home.get().resolve(".config/walrus/profiles") : null;
        }
    }

    /** The settings that a profile can hold. */
    public static List<ConnectionSetting> settings() {
        return Stream.of(ConnectionSetting.values())
                .filter(setting -> setting != ConnectionSetting.PROFILE)
                .toList();
    }

    public List<String> names() {
        if (directory == null || !Files.exists(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.matches(NAME + "\\" + SUFFIX))
                    .map(name -> name.substring(0, name.length() - SUFFIX.length()))
                    .sorted()
                    .toList();
        } catch (IOException failure) {
            throw cannot("read", directory, failure);
        }
    }

    boolean hasCurrent() {
        return directory != null && Files.exists(directory.resolve(CURRENT));
    }

    public Optional<String> current() {
        try {
            return hasCurrent()
                    ? Optional.of(TextFile.read(file(CURRENT)).strip())
                    : Optional.empty();
        } catch (IOException failure) {
            throw cannot("read", file(CURRENT), failure);
        }
    }

    /** Makes a profile the current one, or none if the name is null. */
    public void setCurrent(@Nullable String name) {
        try {
            if (name == null) {
                Files.deleteIfExists(file(CURRENT));
            } else {
                PrivateFile.write(file(CURRENT), name + "\n");
            }
        } catch (IOException failure) {
            throw cannot("write", file(CURRENT), failure);
        }
    }

    public ConnectionSettings read(String name) {
        Path file = fileOf(name);
        try {
            ConnectionSettings profile = parse(name, TextFile.read(file));
            if (!profile.has(ConnectionSetting.ADDR)) {
                throw invalid(name, "expected the key 'addr', found none");
            }
            for (ConnectionSetting setting : settings()) {
                if (setting.isSecret() && profile.has(setting) && !PrivateFile.isPrivate(file)) {
                    throw invalid(
                            name,
                            "other users can access its %s; restrict the file with chmod 600"
                                    .formatted(setting.key()));
                }
            }
            return profile;
        } catch (NoSuchFileException missing) {
            throw unknown(name);
        } catch (JsonProcessingException unreadable) {
            throw invalid(name, JsonText.explain(unreadable));
        } catch (IOException failure) {
            throw cannot("read", file, failure);
        }
    }

    private ConnectionSettings parse(String name, String json) throws IOException {
        JsonText.checkUnambiguous(json);
        ConnectionSettings profile = ConnectionSettings.NONE;
        try (JsonParser parser = JsonText.factory().createParser(json)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw invalid(name, "expected a JSON object");
            }
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                ConnectionSetting setting = settingOf(name, parser.currentName());
                JsonToken value = parser.nextToken();
                if (value != JsonToken.VALUE_STRING
                        && !(setting == ConnectionSetting.TLS && value.isBoolean())) {
                    throw invalid(name, "expected a string for '" + setting.key() + "'");
                }
                String source = "'%s' of profile %s".formatted(setting.key(), name);
                profile = profile.withText(setting, parser.getText(), source, environment);
            }
        }
        if (profile.has(ConnectionSetting.TOKEN) && profile.has(ConnectionSetting.TOKEN_FILE)) {
            throw invalid(name, "expected either 'token' or 'token-file', found both");
        }
        return profile;
    }

    private ConnectionSetting settingOf(String name, String key) {
        List<String> keys = settings().stream().map(ConnectionSetting::key).toList();
        if (!keys.contains(key)) {
            throw invalid(name, "expected one of the keys %s, found '%s'".formatted(keys, key));
        }
        return settings().get(keys.indexOf(key));
    }

    /** Saves a profile, with paths that do not depend on the working directory. */
    public void write(String name, ConnectionSettings profile) {
        var json = new JsonObject();
        for (ConnectionSetting setting : settings()) {
            profile.get(setting)
                    .map(
                            text ->
                                    setting.isPath()
                                            ? Path.of(text).toAbsolutePath().toString()
                                            : text)
                    .ifPresent(
                            text ->
                                    json.put(
                                            setting.key(),
                                            setting == ConnectionSetting.TLS ? true : text));
        }
        try {
            PrivateFile.write(fileOf(name), JsonText.encodePrettily(json) + "\n");
        } catch (IOException failure) {
            throw cannot("write", fileOf(name), failure);
        }
    }

    public void delete(String name) {
        try {
            Files.delete(fileOf(name));
        } catch (NoSuchFileException missing) {
            throw unknown(name);
        } catch (IOException failure) {
            throw cannot("delete", fileOf(name), failure);
        }
    }

    public Path fileOf(String name) {
        if (!name.matches(NAME)) {
            throw CliFailure.misused(
                    "a profile's name must be 1 to 64 letters, digits, '.', '_' and '-', starting with a letter or digit, got '%s'"
                            .formatted(name));
        }
        return file(name + SUFFIX);
    }

    private Path file(String name) {
        if (directory == null) {
            throw CliFailure.misused("profiles need a home directory; set HOME or XDG_CONFIG_HOME");
        }
        return directory.resolve(name);
    }

    private CliFailure unknown(String name) {
        List<String> names = names();
        return CliFailure.misused(
                "there is no profile %s; %screate it with 'walrus profile create %1$s --addr HOST:PORT'"
                        .formatted(
                                name,
                                names.isEmpty()
                                        ? ""
                                        : "use " + String.join(" or ", names) + ", or "));
    }

    private CliFailure invalid(String name, String reason) {
        return CliFailure.misused(fileOf(name) + ": " + reason);
    }

    private static CliFailure cannot(String action, Path file, IOException failure) {
        return CliFailure.refused(
                "cannot %s %s: %s".formatted(action, file, PrivateFile.reasonOf(failure)));
    }
}
