package io.walrus.it.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Conventions that no compiler checks, over the source text of all modules. */
class SourceRulesTest {

    private static final Path ROOT = Path.of(System.getProperty("walrus.root", ".."));
    private static final List<String> MODULES =
            List.of("wal", "raft-metadata", "client-sdk", "node", "integration-tests");
    private static final int LINT_EXEMPT_FILES_MAX = 1371;

    /** Packages and classes that may print to the terminal. */
    private static final Pattern MAY_PRINT =
            Pattern.compile(
                    "/io/walrus/(cli|node/command/demo|wal/tool|bench)/|NodeMain|NodeLogging|/src/(test|bench)/");

    @Test
    void everyPackageIsDescribed() throws IOException {
        var undescribed = new ArrayList<Path>();
        for (Path file : sources("production")) {
            if (file.endsWith("module-info.java")) {
                continue;
            }
            Path info = file.resolveSibling("package-info.java");
            if (!Files.exists(info) || Files.readString(info).length() < 200) {
                undescribed.add(info);
            }
        }
        assertThat(undescribed).isEmpty();
    }

    @Test
    void testsDoNotSleep() throws IOException {
        assertThat(
                        violations(
                                "tests",
                                (file, text) ->
                                        !file.endsWith("SourceRulesTest.java")
                                                && text.contains("Thread.sleep(")))
                .isEmpty();
    }

    @Test
    void classNamesHaveNoVagueSuffix() throws IOException {
        var vague = Pattern.compile("(Manager|Helper|Utils?|Impl|Base|Common|Data|Info)\\.java$");
        assertThat(violations("all", (file, text) -> vague.matcher(file.toString()).find()))
                .isEmpty();
    }

    @Test
    void onlyEntryPointsReadTheEnvironment() throws IOException {
        assertThat(
                        violations(
                                "production",
                                (file, text) ->
                                        text.contains("System.getenv")
                                                && !file.toString()
                                                        .matches(
                                                                ".*(NodeMain|NodeEnvironment|/cli/.*)\\.java")))
                .isEmpty();
    }

    @Test
    void librariesDoNotPrint() throws IOException {
        assertThat(
                        violations(
                                "production",
                                (file, text) ->
                                        (text.contains("System.out")
                                                        || text.contains("System.err")
                                                        || text.contains(".printStackTrace("))
                                                && !MAY_PRINT.matcher(file.toString()).find()))
                .isEmpty();
    }

    @Test
    void sourcesNameNoHomeDirectoryOrRegistry() throws IOException {
        var leak = Pattern.compile("/(root|home)/[a-z]|https?://(repo|nexus|artifactory)[^\\s]*");
        assertThat(
                        violations(
                                "all",
                                (file, text) ->
                                        !file.endsWith("SourceRulesTest.java")
                                                && leak.matcher(text).find()))
                .isEmpty();
    }

    @Test
    void topLevelHasOnlyKnownFiles() throws IOException {
        try (Stream<Path> entries = Files.list(ROOT)) {
            assertThat(entries.map(p -> p.getFileName().toString()).filter(n -> !n.startsWith(".")))
                    .isSubsetOf(
                            "wal",
                            "raft-metadata",
                            "client-sdk",
                            "node",
                            "integration-tests",
                            "README.md",
                            "CONTRIBUTING.md",
                            "LICENSE",
                            "pom.xml",
                            "target",
                            "data");
        }
    }

    @Test
    void lintExemptionListDoesNotGrow() throws IOException {
        assertThat(Files.readAllLines(ROOT.resolve(".mvn/lint-exempt.txt")))
                .filteredOn(line -> !line.startsWith("#"))
                .size()
                .as("files that are exempt from lint; fix the findings in a new file instead")
                .isLessThanOrEqualTo(LINT_EXEMPT_FILES_MAX);
    }

    private interface Rule {
        boolean isBrokenBy(Path file, String text);
    }

    private static List<String> violations(String where, Rule rule) throws IOException {
        var found = new ArrayList<String>();
        List<Path> files = sources(where);
        assertThat(files).as("sources that were looked at").isNotEmpty();
        for (Path file : files) {
            if (rule.isBrokenBy(file, Files.readString(file))) {
                found.add(ROOT.relativize(file).toString());
            }
        }
        return found;
    }

    private static List<Path> sources(String where) throws IOException {
        var files = new ArrayList<Path>();
        for (String module : MODULES) {
            Path src = ROOT.resolve(module).resolve("src");
            if (!Files.exists(src)) {
                continue;
            }
            try (Stream<Path> walk = Files.walk(src)) {
                walk.filter(file -> file.toString().endsWith(".java"))
                        .filter(file -> wanted(where, file.toString()))
                        .forEach(files::add);
            }
        }
        return files;
    }

    private static boolean wanted(String where, String file) {
        return switch (where) {
            case "production" -> file.contains("/src/main/");
            case "tests" -> file.contains("/src/test/");
            default -> true;
        };
    }
}
