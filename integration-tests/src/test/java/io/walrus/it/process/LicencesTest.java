package io.walrus.it.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The runnable jar carries the licence of everything that is inside it, its own too. */
class LicencesTest {

    private static final String FOLDER = "META-INF/licenses/";

    /** {@code (licence) (another) Name (group:artifact:version - address)}. */
    private static final Pattern LIBRARY =
            Pattern.compile("^ +(\\(.+\\)) .+ \\(([^:() ]+):([^:() ]+):[^:() ]+ - .*\\)$");

    private record Library(String licences, String group, String name) {}

    @Test
    void everyLibraryInTheJarHasItsLicenceThere() throws IOException {
        try (var jar = new JarFile(WalrusJar.path().toFile())) {
            List<Library> libraries = libraries(text(jar, FOLDER + "THIRD-PARTY.txt"));
            assertThat(libraries).as("libraries in the list").hasSizeGreaterThan(40);
            var names = jar.stream().map(entry -> entry.getName()).collect(Collectors.toSet());
            assertThat(libraries)
                    .as("without a licence: add its text to node/src/main/licenses/GROUP")
                    .allMatch(library -> hasLicence(library, names));
        }
    }

    private static boolean hasLicence(Library library, Iterable<String> names) {
        // The text of the first is META-INF/LICENSE, and the second requires no attribution.
        if (library.licences().contains("Apache") || library.licences().equals("(MIT-0)")) {
            return true;
        }
        var own =
                Pattern.compile(
                        "%s(\\Q%s\\E|\\Q%s\\E)/(META-INF/)?[^/]*LICENSE[^/]*"
                                .formatted(FOLDER, library.group(), library.name()));
        for (String name : names) {
            if (own.matcher(name).matches()) {
                return true;
            }
        }
        return false;
    }

    /** The list is made from the dependencies, and the jar as well. */
    @Test
    void everyPackageInTheJarBelongsToALibraryOfTheList() throws IOException {
        try (var jar = new JarFile(WalrusJar.path().toFile())) {
            var roots = new TreeSet<String>();
            jar.stream()
                    .map(entry -> entry.getName())
                    .filter(name -> name.matches("[a-z]+/[^/]+/.+\\.class"))
                    .map(name -> name.split("/"))
                    .forEach(path -> roots.add(path[0] + "." + path[1]));
            roots.remove("io.walrus");
            var groups = new ArrayList<String>();
            for (Library library : libraries(text(jar, FOLDER + "THIRD-PARTY.txt"))) {
                groups.add(library.group() + "." + library.name());
            }
            assertThat(roots).isNotEmpty();
            assertThat(roots)
                    .as("packages of a library that the list leaves out")
                    .allMatch(root -> groups.stream().anyMatch(group -> isOf(root, group)));
        }
    }

    private static boolean isOf(String root, String group) {
        return switch (root) {
            case "org.HdrHistogram" -> group.startsWith("org.hdrhistogram");
            case "com.codahale" -> group.startsWith("io.dropwizard");
            case "net.jpountz" -> group.startsWith("at.yawk.lz4");
            case "org.apache" -> group.startsWith("commons-io");
            default -> group.startsWith(root);
        };
    }

    /** The Apache License requires a distribution to carry them. */
    @Test
    void noticesOfLibrariesAreThere() throws IOException {
        try (var jar = new JarFile(WalrusJar.path().toFile())) {
            assertThat(text(jar, FOLDER + "kafka-clients/NOTICE")).contains("Apache Kafka");
            assertThat(text(jar, FOLDER + "s3/META-INF/NOTICE.txt")).contains("AWS SDK");
            assertThat(text(jar, FOLDER + "org.xerial.snappy/NOTICE.txt")).contains("Snappy");
            List<String> named =
                    Pattern.compile("license/\\S+\\.txt")
                            .matcher(text(jar, FOLDER + "io.netty/NOTICE.txt"))
                            .results()
                            .map(found -> FOLDER + "io.netty/" + found.group())
                            .toList();
            assertThat(named).isNotEmpty().allMatch(name -> jar.getEntry(name) != null);
        }
    }

    @Test
    void everyCopiedTextHasItsSource() throws IOException {
        Path copied = Path.of(System.getProperty("walrus.root", ".."), "node/src/main/licenses");
        String sources = Files.readString(copied.resolve("SOURCES.md"));
        try (var entries = Files.list(copied)) {
            assertThat(entries.filter(Files::isDirectory))
                    .isNotEmpty()
                    .allMatch(folder -> sources.contains("| `" + folder.getFileName() + "` |"));
        }
    }

    @Test
    void theProjectsOwnLicenceIsThere() throws IOException {
        Path own = Path.of(System.getProperty("walrus.root", ".."), "LICENSE");
        try (var jar = new JarFile(WalrusJar.path().toFile())) {
            assertThat(text(jar, "META-INF/LICENSE")).isEqualTo(Files.readString(own));
        }
    }

    private static String text(JarFile jar, String name) throws IOException {
        try (var in = jar.getInputStream(jar.getEntry(name))) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private static List<Library> libraries(String list) {
        return list.lines()
                .map(LIBRARY::matcher)
                .filter(Matcher::matches)
                .map(found -> new Library(found.group(1), found.group(2), found.group(3)))
                .toList();
    }
}
