package io.walrus.it.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ExemptionTest {

    private static final Path ROOT = Path.of(System.getProperty("walrus.root", ".."));

    @Test
    void manualListsEveryExemptionWithTheCheckersThatUseIt() throws IOException {
        Map<String, String> checkers = sourcesIn("integration-tests/src/test/java");
        var others = new TreeMap<>(checkers);
        others.putAll(sourcesIn("wal/src/test/java"));
        others.putAll(sourcesIn("raft-metadata/src/test/java"));
        List<List<String>> rows = new ArrayList<>();
        for (Exemption exemption : Exemption.values()) {
            var call = Pattern.compile("Exemption\\." + exemption + "\\s*\\.appliesIf");
            List<String> users = new ArrayList<>(exemption.otherCheckers);
            assertThat(users).as("the checkers of %s", exemption).isSubsetOf(others.keySet());
            checkers.keySet().stream()
                    .filter(name -> call.matcher(checkers.get(name)).find())
                    .forEach(users::add);
            assertThat(users).as("the checkers that use %s", exemption).isNotEmpty();
            rows.add(
                    List.of(
                            exemption.accepts,
                            exemption.reason,
                            ManualPage.code(users.stream().sorted())));
        }

        ManualPage.at("node/docs/internals/testing.md")
                .checkTable(
                        "exemptions",
                        List.of(
                                "Accepted behaviour",
                                "Reason why no system can do better",
                                "Checkers"),
                        rows.stream());
    }

    /** Returns the text of each class below a directory, by its simple name. */
    private static Map<String, String> sourcesIn(String directory) throws IOException {
        Map<String, String> sources = new TreeMap<>();
        try (Stream<Path> files = Files.walk(ROOT.resolve(directory))) {
            for (Path file : files.filter(one -> one.toString().endsWith(".java")).toList()) {
                String name = file.getFileName().toString().replace(".java", "");
                sources.merge(name, Files.readString(file), String::concat);
            }
        }
        return sources;
    }
}
