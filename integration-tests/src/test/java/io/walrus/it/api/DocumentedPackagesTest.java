package io.walrus.it.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A package is either part of the API and in the Javadoc jar, or says that it is internal. */
class DocumentedPackagesTest {

    private static final Path ROOT = Path.of(System.getProperty("walrus.root", ".."));
    private static final String INTERNAL = "This package is internal";
    private static final Pattern EXPORT = Pattern.compile("exports ([\\w.]+);");
    private static final Pattern EXCLUDE = Pattern.compile("<excludePackageNames>(.+?)<");
    private static final Pattern INCLUDE =
            Pattern.compile("<sourceFileInclude>(.+?)(?:/\\*\\.java)?</sourceFileInclude>");

    @ParameterizedTest
    @ValueSource(strings = {"wal", "raft-metadata", "client-sdk", "node"})
    void javadocListsExactlyThePackagesOfTheApi(String module) throws IOException {
        Set<String> expected = new TreeSet<>(descriptions(module).keySet());
        expected.removeIf(name -> !isApi(name));
        assertThat(documented(module)).isNotEmpty().isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"wal", "raft-metadata", "client-sdk", "node"})
    void everyOtherPackageSaysThatItIsInternal(String module) throws IOException {
        assertThat(descriptions(module))
                .isNotEmpty()
                .allSatisfy(
                        (name, text) ->
                                assertThat(text.contains(INTERNAL))
                                        .as("package-info.java of %s says \"%s\"", name, INTERNAL)
                                        .isEqualTo(!isApi(name)));
    }

    private static boolean isApi(String name) {
        return PublicApi.PACKAGES.contains(name)
                || PublicApi.TYPES.stream()
                        .anyMatch(type -> type.substring(0, type.lastIndexOf('.')).equals(name));
    }

    /**
     * Javadoc lists what a Java module exports, or else the files that the POM includes, without
     * the packages that the POM excludes.
     */
    private static Set<String> documented(String module) throws IOException {
        Path descriptor = ROOT.resolve(module).resolve("src/main/java/module-info.java");
        String pom = Files.readString(ROOT.resolve(module).resolve("pom.xml"));
        var matcher =
                Files.exists(descriptor)
                        ? EXPORT.matcher(Files.readString(descriptor))
                        : INCLUDE.matcher(pom);
        var packages =
                new TreeSet<>(
                        matcher.results().map(found -> found.group(1).replace('/', '.')).toList());
        EXCLUDE.matcher(pom)
                .results()
                .forEach(found -> packages.removeAll(Set.of(found.group(1).split(","))));
        return packages;
    }

    /** The text of each package-info.java without its line breaks, by package. */
    private static Map<String, String> descriptions(String module) throws IOException {
        Path sources = ROOT.resolve(module).resolve("src/main/java");
        var descriptions = new TreeMap<String, String>();
        try (Stream<Path> files = Files.walk(sources)) {
            for (Path file : files.filter(path -> path.endsWith("package-info.java")).toList()) {
                String name = sources.relativize(file.getParent()).toString();
                descriptions.put(
                        name.replace(File.separatorChar, '.'),
                        Files.readString(file).replaceAll("\\R \\*", ""));
            }
        }
        return descriptions;
    }
}
