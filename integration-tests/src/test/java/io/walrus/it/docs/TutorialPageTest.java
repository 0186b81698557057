package io.walrus.it.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The tutorial quotes the example application, whose own tests follow its steps. */
final class TutorialPageTest {

    private static final Path EXAMPLE =
            Path.of(System.getProperty("walrus.root", ".."), "node/examples");
    private static final Pattern BLOCK = Pattern.compile("(?s)```(?:java|json)\\R(.*?)```");

    @Test
    void everyBlockOfCodeIsInTheExample() throws IOException {
        var files = new ArrayList<String>();
        for (String folder : List.of("src", "replicas")) {
            try (Stream<Path> tree = Files.walk(EXAMPLE.resolve(folder))) {
                for (Path file : tree.filter(Files::isRegularFile).toList()) {
                    files.add(withoutSpaces(Files.readString(file)));
                }
            }
        }
        String page = ManualPage.at("node/docs/develop/tutorial.md").text();

        assertThat(BLOCK.matcher(page).results().map(block -> block.group(1)))
                .isNotEmpty()
                .allMatch(
                        block ->
                                files.stream()
                                        .anyMatch(file -> file.contains(withoutSpaces(block))),
                        "is part of a file in node/examples");
    }

    private static String withoutSpaces(String code) {
        return code.replaceAll("\\s", "");
    }
}
