package io.walrus.it.architecture;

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

/** The tables of the architecture page match the node's sources. */
class ArchitecturePageTest {

    private static final Path ROOT = Path.of(System.getProperty("walrus.root", ".."));
    private static final Path NODE = ROOT.resolve("node/src/main/java/io/walrus/node");

    private static final Pattern OTHER_TIMER =
            Pattern.compile(
                    "\\.(setTimer|setPeriodic|timeout|orTimeout|completeOnTimeout|delayedExecutor)\\("
                            + "|ContextTimers\\.|vertx\\.timer\\(|executor\\(\\)\\.schedule|ScheduledExecutor");

    @Test
    void tableOfLayersNamesExactlyThePackagesOfTheNode() throws IOException {
        List<String> packages =
                sources().stream()
                        .map(
                                file ->
                                        file.getNameCount() > 1
                                                ? file.getName(0).toString()
                                                : "io.walrus.node")
                        .distinct()
                        .toList();

        assertThat(layers()).hasSize(14).containsExactlyInAnyOrderElementsOf(packages);
    }

    @Test
    void everyTimerOutsideTheSchedulerIsListed() throws IOException {
        var classes = new ArrayList<String>();
        for (Path file : sources()) {
            if (!file.startsWith("command")
                    && !file.startsWith("junit")
                    && OTHER_TIMER.matcher(Files.readString(NODE.resolve(file))).find()) {
                classes.add(file.getFileName().toString().replace(".java", ""));
            }
        }

        assertThat(classes).isNotEmpty().isSubsetOf(namesIn("### Clocks and timers", "`(\\w+)`"));
    }

    /** Returns the layers of the node, from the top down. */
    static List<String> layers() throws IOException {
        return namesIn("## Layers", "(?m)^\\| `([\\w.]+)`");
    }

    private static List<String> namesIn(String heading, String regex) throws IOException {
        String page = ManualPage.at("node/docs/internals/architecture.md").text();
        assertThat(page).contains(heading);
        int start = page.indexOf(heading);
        String section = page.substring(start, page.indexOf("\n#", start));
        return Pattern.compile(regex)
                .matcher(section)
                .results()
                .map(name -> name.group(1))
                .toList();
    }

    private static List<Path> sources() throws IOException {
        try (Stream<Path> files = Files.walk(NODE)) {
            return files.filter(file -> file.toString().endsWith(".java"))
                    .map(NODE::relativize)
                    .toList();
        }
    }
}
