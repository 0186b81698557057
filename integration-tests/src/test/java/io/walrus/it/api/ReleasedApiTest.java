package io.walrus.it.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.client.WalrusClient;
import io.walrus.it.released.Release;
import io.walrus.metadata.MetadataCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.Verb;
import io.walrus.wal.Wal;
import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.lang.reflect.Field;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Every public type and member of every release is still there, for compiled programs and for
 * sources. {@code released/RELEASE/api.txt} lists them. To record a new release, add it to {@link
 * Release} and run {@link #main} with its jar:
 *
 * <pre>
 * java -cp JAR:TEST_CLASS_PATH io.walrus.it.api.ReleasedApiTest integration-tests/src/test/resources/released/RELEASE/api.txt
 * </pre>
 */
@Tag("slow")
class ReleasedApiTest {

    private static final Path ROOT = Path.of(System.getProperty("walrus.root", ".."));
    private static final String REVIEWED =
            "integration-tests/src/test/resources/unreleased-api.txt";
    private static final Pattern HIDDEN_CONSTANT =
            Pattern.compile("@hidden[^/]*\\*/\\s*([A-Z]+)\\(");

    @ParameterizedTest
    @EnumSource
    void programsFindEverythingThatWasReleased(Release release) throws Exception {
        var broken = new ArrayList<String>();
        for (Map.Entry<String, SortedSet<String>> released :
                read(release.file("api.txt")).entrySet()) {
            String name = released.getKey();
            for (String wrong : breaks(name, released.getValue())) {
                broken.add(name + ": " + wrong);
            }
        }
        assertThat(broken)
                .as(
                        "what programs written against this release miss; keep the old member"
                                + " beside the new one, such as a record's old constructor that"
                                + " calls the new one with the default")
                .isEmpty();
    }

    @Test
    void everyNewPublicTypeIsOnTheReviewedList() throws Exception {
        Set<String> unreleased = unreleasedTypes();
        List<String> reviewed =
                Files.readAllLines(ROOT.resolve(REVIEWED)).stream()
                        .map(String::strip)
                        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                        .toList();

        assertThat(unreleased)
                .filteredOn(name -> !reviewed.contains(name))
                .as(
                        "new types in the public API; if applications need one, add it to %s;"
                                + " otherwise make it package-private or move it to an internal"
                                + " package, and keep it out of the API's signatures",
                        REVIEWED)
                .isEmpty();
        assertThat(reviewed)
                .filteredOn(name -> !unreleased.contains(name))
                .as("types that are released or not in the API; remove them from %s", REVIEWED)
                .isEmpty();
    }

    /** The reviewed list makes no exception to this rule. */
    @Test
    void newCommandsOfNodesAndOfTheMetadataAreInternal() throws Exception {
        assertThat(commandsOfNodes(unreleasedTypes()))
                .as("public commands that belong in an internal package; see CONTRIBUTING.md")
                .isEmpty();
        assertThat(commandsOfNodes(PublicApi.signatures().keySet()))
                .contains(Command.Store.class, MetadataCommand.RollOver.class)
                .doesNotContain(Command.Put.class);
    }

    @Test
    void javadocHidesExactlyTheInternalVerbs() throws Exception {
        String source =
                Files.readString(
                        ROOT.resolve("client-sdk/src/main/java/io/walrus/protocol/Verb.java"));
        List<String> hidden =
                HIDDEN_CONSTANT.matcher(source).results().map(found -> found.group(1)).toList();

        assertThat(Stream.of(Verb.class.getFields()).filter(PublicApi::isInternalVerb))
                .extracting(Field::getName)
                .as("the verbs that need the Javadoc tag @hidden")
                .containsExactlyInAnyOrderElementsOf(hidden);
    }

    private static Set<String> unreleasedTypes() throws Exception {
        var unreleased = new TreeSet<>(PublicApi.signatures().keySet());
        for (Release release : Release.values()) {
            unreleased.removeAll(read(release.file("api.txt")).keySet());
        }
        return unreleased;
    }

    private static List<Class<?>> commandsOfNodes(Set<String> names) throws Exception {
        var found = new ArrayList<Class<?>>();
        for (String name : names) {
            Class<?> type = PublicApi.load(name);
            boolean isOfMetadata =
                    MetadataCommand.class.isAssignableFrom(type)
                            && type != MetadataCommand.Internal.class;
            if (isOfMetadata
                    || Stream.of(Verb.values())
                            .anyMatch(
                                    verb ->
                                            verb.kind() == type
                                                    && verb.access() == Verb.Access.NODES)) {
                found.add(type);
            }
        }
        return found;
    }

    /** The node is not a Java module, so the compiler does not check this. */
    @Test
    void clientExportsWhatItSharesWithTheNode() throws Exception {
        assertThat(exports(WalrusClient.class)).contains("io.walrus.internal", "io.walrus.report");
    }

    @Test
    void modulesExportThePackagesOfTheApi() throws Exception {
        assertThat(exports(Wal.class)).contains("io.walrus.wal", "io.walrus.wal.tool");
        assertThat(exports(WalrusClient.class))
                .contains(
                        "io.walrus.client",
                        "io.walrus.client.bus",
                        "io.walrus.protocol",
                        "io.walrus.cli",
                        "io.walrus.text");
    }

    private static List<String> exports(Class<?> one) throws URISyntaxException {
        Path place = Path.of(one.getProtectionDomain().getCodeSource().getLocation().toURI());
        return ModuleFinder.of(place).findAll().stream()
                .flatMap(module -> module.descriptor().exports().stream())
                .filter(exported -> !exported.isQualified())
                .map(ModuleDescriptor.Exports::source)
                .toList();
    }

    private static List<String> breaks(String name, SortedSet<String> released) {
        try {
            Class<?> type = PublicApi.load(name);
            return PublicApi.isPublic(type)
                    ? Signatures.breaks(released, Signatures.of(type))
                    : List.of("not public any more");
        } catch (ClassNotFoundException gone) {
            return List.of("the type is gone");
        }
    }

    /** A type's name stands at the beginning of a line, its signatures below it, indented. */
    private static Map<String, SortedSet<String>> read(Path file) throws IOException {
        var types = new TreeMap<String, SortedSet<String>>();
        SortedSet<String> current = new TreeSet<>();
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith(" ")) {
                // The line of an empty string constant ends with a space.
                current.add(line.stripLeading());
            } else {
                current = types.computeIfAbsent(line, name -> new TreeSet<>());
            }
        }
        assertThat(types).as("types in " + file).containsKey("io.walrus.wal.Wal");
        return types;
    }

    /** Writes the API of the classes on the class path to the given file. */
    public static void main(String[] args) throws IOException, ClassNotFoundException {
        var lines = new ArrayList<String>();
        PublicApi.signatures()
                .forEach(
                        (name, signatures) -> {
                            lines.add(name);
                            signatures.forEach(signature -> lines.add("  " + signature));
                        });
        Files.write(Path.of(args[0]), lines);
    }
}
