package io.walrus.text;

import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Parses a path that a person wrote where no shell may have expanded it, such as a configuration
 * file, an environment variable or {@code --option=~/file}.
 *
 * <ul>
 *   <li>A leading {@code ~/} stands for {@code $HOME}. An embedded node refuses it.
 *   <li>A relative path starts at the working directory, even in a configuration file that is
 *       stored elsewhere.
 *   <li>A path is refused if it is empty or a URL, is enclosed in quotes, starts or ends with a
 *       space, or contains an unexpanded variable such as {@code ${HOME}}.
 *   <li>A path that exists exactly as you wrote it is always used unchanged.
 *   <li>In JSON, write a Windows path with {@code \\} or {@code /}.
 * </ul>
 */
public final class PathText {

    private PathText() {}

    /**
     * Returns the path with a leading {@code ~} replaced by the home directory. A path that exists
     * exactly as it is written is never changed or refused, so data that is stored under an unusual
     * name stays in use.
     *
     * @param environment the variables that name the home directory
     * @throws IllegalArgumentException if the text would name another file than its author meant
     */
    public static Path parse(String text, Map<String, String> environment) {
        if (text.isEmpty()) {
            throw new IllegalArgumentException(
                    "expected a path, got nothing; write . for the working directory");
        }
        Path literal = Path.of(text);
        if (Files.exists(literal, LinkOption.NOFOLLOW_LINKS)) {
            return literal;
        }
        Optional<String> mistake = mistakeIn(text);
        if (mistake.isPresent()) {
            throw refused(text, mistake.get());
        }
        if (!text.startsWith("~")) {
            return literal;
        }
        return home(environment)
                .map(home -> Path.of(home.toString(), text.substring(1)))
                .orElseThrow(() -> refused(text, "~ is not expanded here; write the full path"));
    }

    /** Returns the home directory that the environment names, as a shell would find it. */
    public static Optional<Path> home(Map<String, String> environment) {
        String home = environment.getOrDefault("HOME", environment.getOrDefault("USERPROFILE", ""));
        return home.isBlank() ? Optional.empty() : Optional.of(Path.of(home));
    }

    private static Optional<String> mistakeIn(String text) {
        String mistake = null;
        if (text.chars().anyMatch(Character::isISOControl)) {
            mistake = "it contains a control character, such as the end of a Windows line";
        } else if (!text.equals(text.strip())) {
            mistake = "it starts or ends with a space";
        } else if (text.matches("\".*\"|'.*'")) {
            mistake = "the quotes would become part of the name; remove them";
        } else if (text.matches("\\$\\w+([/\\\\].*)?|.*\\$\\{\\w+}.*|%\\w+%.*")) {
            mistake = "variables are not expanded here; write the full path";
        } else if (text.matches("[A-Za-z][A-Za-z0-9+.-]+://.*")) {
            mistake = "URLs are not supported; name a local file or directory";
        } else if (text.matches("~[^/\\\\].*")) {
            mistake = "only ~/ is expanded; write the full path, or start it with ./";
        }
        return Optional.ofNullable(mistake);
    }

    private static IllegalArgumentException refused(String text, String reason) {
        return new IllegalArgumentException(
                "cannot use the path '%s': %s"
                        .formatted(text.replaceAll("\\p{Cntrl}", "?"), reason));
    }
}
