package io.walrus.it.architecture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Keeps the patches in {@code planted-bugs} usable. Only their runner shows that they are caught.
 */
final class PlantedBugsTest {

    private static final Path ROOT =
            Path.of(System.getProperty("walrus.root", "..")).toAbsolutePath();
    private static final Path PATCHES = ROOT.resolve("integration-tests/planted-bugs");
    private static final Pattern HEADER =
            Pattern.compile(
                    "Promise: (?<promise>.+)\nBug: .+\nCaught by: (?<type>\\w+)(#(?<method>\\w+))?\n\n");
    private static final List<Path> TEST_SOURCES = new ArrayList<>();

    @BeforeAll
    static void findTests() throws IOException {
        for (Path module : list(ROOT)) {
            Path tests = module.resolve("src/test/java");
            if (Files.isDirectory(tests)) {
                try (Stream<Path> files = Files.walk(tests)) {
                    files.forEach(TEST_SOURCES::add);
                }
            }
        }
    }

    static List<Path> patches() throws IOException {
        try (Stream<Path> files = Files.walk(PATCHES)) {
            return files.filter(file -> file.toString().endsWith(".patch")).sorted().toList();
        }
    }

    /** The runner looks only there, and names its logs after the patches. */
    @Test
    void everyPatchHasAnAreaAndAUniqueName() throws IOException {
        assertThat(patches())
                .allMatch(patch -> PATCHES.relativize(patch).getNameCount() == 2)
                .map(Path::getFileName)
                .doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @MethodSource("patches")
    void patchAppliesToMainCode(Path patch) throws IOException, InterruptedException {
        Process git = git("apply", "--check", "--numstat", patch.toString());
        String output = new String(git.getInputStream().readAllBytes(), UTF_8);

        assertThat(git.waitFor())
                .as("update %s to match the code:%n%s", patch.getFileName(), output)
                .isZero();
        assertThat(output.lines()).isNotEmpty().allMatch(file -> file.contains("/src/main/"));
    }

    @ParameterizedTest
    @MethodSource("patches")
    void patchNamesAnExistingTest(Path patch) throws IOException {
        Matcher header = headerOf(patch);
        String file = header.group("type") + ".java";
        List<Path> sources = TEST_SOURCES.stream().filter(one -> one.endsWith(file)).toList();

        assertThat(sources).as("files named %s", file).hasSize(1);
        String method = header.group("method");
        if (method != null) {
            assertThat(Files.readString(sources.get(0)).contains(" " + method + "("))
                    .as("%s has the method %s", file, method)
                    .isTrue();
        }
    }

    @Test
    void everyPromiseHasAPlantedBugThatItsTestCatches() throws IOException {
        String page = ManualPage.at("node/docs/internals/promises.md").text();
        List<String> promises =
                Pattern.compile("(?m)^\\| ([A-Z]\\w+) \\|.*\\| (.*) \\|$")
                        .matcher(page.substring(page.indexOf("|---")))
                        .results()
                        .map(row -> row.group(1) + " " + row.group(2))
                        .toList();
        List<String> planted = new ArrayList<>();
        for (Path patch : patches()) {
            Matcher header = headerOf(patch);
            planted.add(header.group("promise") + " `" + header.group("type") + "`");
        }

        assertThat(promises).anyMatch(row -> row.startsWith("SingleWriter ")).isSubsetOf(planted);
    }

    /** The build needs only a JDK and Maven, so the check is skipped where git is missing. */
    private static Process git(String... arguments) {
        var command = new ArrayList<>(List.of("git"));
        command.addAll(List.of(arguments));
        try {
            return new ProcessBuilder(command)
                    .directory(ROOT.toFile())
                    .redirectErrorStream(true)
                    .start();
        } catch (IOException missing) {
            return abort("git is not installed: " + missing.getMessage());
        }
    }

    private static Matcher headerOf(Path patch) throws IOException {
        Matcher header = HEADER.matcher(Files.readString(patch));
        assertThat(header.lookingAt())
                .as("%s starts with 'Promise:', 'Bug:', 'Caught by:' and an empty line", patch)
                .isTrue();
        return header;
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        }
    }
}
