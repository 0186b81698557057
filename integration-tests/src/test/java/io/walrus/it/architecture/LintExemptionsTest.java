package io.walrus.it.architecture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The list of files that the linter skips can only shrink. */
final class LintExemptionsTest {

    private static final Path ROOT = Path.of(System.getProperty("walrus.root", ".."));
    private static final String LIST = ".mvn/lint-exempt.txt";

    /** No line may be added to the list as it was in this commit. */
    private static final String FROZEN_AT = "a8442beb";

    @Test
    void everyLineNamesAFile() throws IOException {
        assertThat(exempt())
                .filteredOn(file -> !Files.isRegularFile(ROOT.resolve(file)))
                .as("stale lines in %s; delete each, or update it if its file has moved", LIST)
                .isEmpty();
    }

    /** Each file uses up one frozen line, so a new file cannot share the name of an old one. */
    @Test
    void noFileIsAdded() throws IOException, InterruptedException {
        List<String> frozen = new ArrayList<>(git("show", FROZEN_AT + ":" + LIST));
        frozen.retainAll(git("ls-tree", "-r", "--name-only", FROZEN_AT));
        frozen.replaceAll(LintExemptionsTest::withoutPackage);
        var added = new ArrayList<String>();
        for (String file : exempt()) {
            if (!frozen.remove(withoutPackage(file))) {
                added.add(file);
            }
        }

        assertThat(added)
                .as("new or renamed files in %s; delete their lines, and fix their findings", LIST)
                .isEmpty();
    }

    private static List<String> exempt() throws IOException {
        return Files.readAllLines(ROOT.resolve(LIST)).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
    }

    private static String withoutPackage(String file) {
        return file.replaceFirst("/java/.*/", "/java/");
    }

    /** The build needs only a JDK and Maven, so the check is skipped without the git history. */
    private static List<String> git(String... arguments) throws InterruptedException {
        var command = new ArrayList<>(List.of("git"));
        command.addAll(List.of(arguments));
        try {
            Process git =
                    new ProcessBuilder(command)
                            .directory(ROOT.toFile())
                            .redirectErrorStream(true)
                            .start();
            String output = new String(git.getInputStream().readAllBytes(), UTF_8);
            assumeTrue(git.waitFor() == 0, output);
            return output.lines().toList();
        } catch (IOException missing) {
            return abort("git is not installed: " + missing.getMessage());
        }
    }
}
