package io.walrus.it.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import io.vertx.core.CompositeFuture;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.node.WalrusNode;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Packages import only what {@link ModuleMap} and the order of the layers allow. */
@Tag("slow")
class DependencyRulesTest {

    private static final String NODE = "io.walrus.node.";

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                    .importPackages("io.walrus");

    /** Package → the other packages that it may import. */
    private static final Map<String, Set<String>> ALLOWED = ModuleMap.dependencies();

    /** These check requests, or send or answer the verbs about a node. Do not add to them. */
    private static final Set<String> OTHER_USERS_OF_THE_WIRE =
            Set.of(
                    "AccessGate",
                    "VerbRights",
                    "MembershipChanges",
                    "RaftMembershipChanges",
                    "HealthCheck",
                    "NodeLoad",
                    "TransactionPages");

    private static final List<String> BELOW_ADAPTERS =
            Stream.of(
                            "peer",
                            "routing",
                            "operation",
                            "segment",
                            "storage",
                            "observe",
                            "task",
                            "assembly.data",
                            "adapter.membership")
                    .map(name -> "io.walrus.node." + name + "..")
                    .toList();

    /** Vert.x deploys the first three, and the others use its sockets. */
    private static final String AT_VERTX =
            "RoutingVerticle|StorageVerticle|OutOfMemoryWatch|PeerLinks|PeerPool|PeerTransport|ReplyCollector";

    private static final ArchRule NO_VERTX_FUTURES =
            noClasses()
                    .that()
                    .haveNameNotMatching(".*\\.(" + AT_VERTX + ")(\\$.*)?")
                    .should()
                    .dependOnClassesThat()
                    .belongToAnyOf(Future.class, CompositeFuture.class, Promise.class)
                    .because("code below the adapters uses CompletionStage and task.Stages");

    @Test
    void packagesImportOnlyWhatTheMapAllows() {
        var found = new TreeMap<String, Set<String>>();
        for (JavaClass from : CLASSES) {
            from.getDirectDependenciesFromSelf().stream()
                    .map(dependency -> packageOf(dependency.getTargetClass()))
                    .filter(to -> to.startsWith("io.walrus"))
                    .filter(to -> !to.equals(packageOf(from)))
                    .filter(to -> !ALLOWED.getOrDefault(lineOf(from), Set.of()).contains(to))
                    .forEach(
                            to ->
                                    found.computeIfAbsent(
                                                    from.getPackageName(), k -> new TreeSet<>())
                                            .add(to + " (by " + from.getSimpleName() + ")"));
        }
        assertThat(found).as("dependencies that the map does not allow").isEmpty();
    }

    /** An entry point has a line of its own; all others use that of their package. */
    private static String lineOf(JavaClass from) {
        String topLevel = from.getName().replaceFirst("\\$.*", "");
        return ALLOWED.containsKey(topLevel) ? topLevel : packageOf(from);
    }

    /** The internal cases of a sealed type implement it, and its package has to know them. */
    private static String packageOf(JavaClass type) {
        return type.getPackageName().replaceFirst("(protocol|metadata)\\.internal$", "$1");
    }

    @Test
    void layersOfTheNodeImportOnlyDownward() throws IOException {
        assertThat(upwardImports(ArchitecturePageTest.layers()))
                .as("imports against the order of the layers in architecture.md")
                .isEmpty();
    }

    @Test
    void upwardImportIsReported() throws IOException {
        var layers = new ArrayList<>(ArchitecturePageTest.layers());
        Collections.swap(layers, layers.indexOf("operation"), layers.indexOf("routing"));

        assertThat(upwardImports(layers)).contains("RoutedDataPlane -> Router");
    }

    private static Set<String> upwardImports(List<String> layersFromTop) {
        var found = new TreeSet<String>();
        for (JavaClass from : CLASSES.that(resideInAnyPackage(NODE + "."))) {
            int own = layersFromTop.indexOf(layerOf(from));
            from.getDirectDependenciesFromSelf().stream()
                    .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                    .filter(to -> to.getName().startsWith(NODE))
                    .filter(to -> layersFromTop.indexOf(layerOf(to)) < own)
                    .forEach(to -> found.add(from.getSimpleName() + " -> " + to.getSimpleName()));
        }
        return found;
    }

    /** The root package is public API, so its classes cannot move to their layers. */
    private static String layerOf(JavaClass type) {
        String name = type.getName().substring(NODE.length()).replaceFirst("[.$].*", "");
        return switch (name) {
            case "NodeMain" -> "command";
            case "NodeOptions" -> "options";
            default -> type.getPackageName().startsWith(NODE) ? name : "io.walrus.node";
        };
    }

    @Test
    void packagesHaveNoCyclicDependencies() {
        for (String start : ALLOWED.keySet()) {
            var reached = new TreeSet<String>();
            var next = new ArrayDeque<>(ALLOWED.get(start));
            while (!next.isEmpty()) {
                String dependency = next.remove();
                if (reached.add(dependency)) {
                    next.addAll(ALLOWED.getOrDefault(dependency, Set.of()));
                }
            }
            assertThat(reached).as("dependencies of %s", start).doesNotContain(start);
        }
    }

    @Test
    void packagesOfTheLogEngineDoNotUseItsEntryPoint() {
        noClasses()
                .that()
                .resideInAPackage("io.walrus.wal.*")
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName("io.walrus.wal.Wal")
                .check(CLASSES);
    }

    @Test
    void everyPackageIsOnTheMap() {
        var packages = new TreeSet<String>();
        // A package that only groups others has no code that could import anything.
        CLASSES.stream()
                .filter(c -> !c.getSimpleName().equals("package-info"))
                .forEach(c -> packages.add(packageOf(c)));
        assertThat(packages).isSubsetOf(ALLOWED.keySet());
    }

    @Test
    void logEngineUsesTheJdkOnlyButForOneBackend() {
        onlyImports("io.walrus.wal..", "java..", "javax..", "io.walrus.wal..", "io.netty..")
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage("io.walrus.wal..")
                .and()
                .resideOutsideOfPackage("io.walrus.wal.uring..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.netty..")
                .check(CLASSES);
    }

    @Test
    void onlyOnePackageUsesTheRaftLibrary() {
        importsOf("com.alipay..").outside("io.walrus.metadata.raft..").check(CLASSES);
    }

    /** Routing forwards commands, and the commands of the node's jar are clients. */
    @Test
    void onlyAdaptersAndPeerLinksKnowTheWire() {
        var found = new TreeSet<String>();
        for (JavaClass from : CLASSES) {
            String name = from.getName().replaceFirst("\\$.*", "");
            if (name.matches("io.walrus.node.(?!adapter(?!.membership)|routing|peer|command).*")
                    && from.getDirectDependenciesFromSelf().stream()
                            .anyMatch(dependency -> isWire(dependency.getTargetClass()))) {
                found.add(name.substring(name.lastIndexOf('.') + 1));
            }
        }
        found.removeIf(name -> name.matches("Peer.*|.*Links|.*Codecs?|(Replica|Bulk)Sender"));
        assertThat(found)
                .as("classes that use a command or a successful reply")
                .containsExactlyInAnyOrderElementsOf(OTHER_USERS_OF_THE_WIRE);
    }

    /** An error reply is also the value inside a typed refusal. */
    private static boolean isWire(JavaClass type) {
        return type.isAssignableTo(Command.class)
                || (type.isAssignableTo(Reply.class) && !type.isEquivalentTo(Reply.Err.class));
    }

    @Test
    void codeBelowTheAdaptersUsesNoFutureOrPromise() {
        NO_VERTX_FUTURES.check(
                CLASSES.that(resideInAnyPackage(BELOW_ADAPTERS.toArray(String[]::new))));
    }

    /** The exceptions handle the application's own values. */
    @Test
    void ownJsonDoesNotUseTheApplicationsMapper() {
        assertThat(
                        callers(
                                "Json(Object|Array)\\.(encode|toBuffer|toString|mapTo|mapFrom).*",
                                "Json(Object|Array)\\.<init>\\((String|Buffer)\\)",
                                "(Json|DatabindCodec)\\..*",
                                "Buffer\\.toJson.*"))
                .as("classes that use Vert.x's mapper instead of JsonText")
                .containsOnlyKeys("JsonText", "JacksonDefaults", "MessageBodies");
    }

    /** The exceptions read a time that the user has typed, or write to standard error. */
    @Test
    void codeDoesNotUseTheDefaultLocaleZoneCharsetOrLoader() {
        assertThat(
                        callers(
                                "String\\.(toLowerCase|toUpperCase|getBytes)\\(\\)",
                                "String\\.<init>\\(byte\\[](,int,int)?\\)",
                                "(InputStreamReader|OutputStreamWriter|FileReader|FileWriter|PrintStream|PrintWriter|Scanner)\\.<init>\\((\\w+Stream|File|Path)(,boolean)?\\)",
                                "ByteArrayOutputStream\\.toString\\(\\)",
                                "Charset\\.defaultCharset.*",
                                "(Locale|TimeZone)\\.[gs]etDefault.*",
                                "(ZoneId|Clock)\\.systemDefault.*",
                                "(Local|Zoned|Offset)(Date|Time)+\\.now\\(\\)",
                                "DateTimeFormatter\\.ofPattern\\(String\\)",
                                "(SimpleDate|Decimal|Number)Format\\..*",
                                "ServiceLoader\\.load\\(Class\\)"))
                .as("classes that depend on a default of the JVM")
                .containsOnlyKeys("PlaceParser", "RecordOptions", "WalrusCommandLine");
    }

    /** Finds the calls and method references that match, in the form {@code Type.name(A,B)}. */
    private static Map<String, Set<String>> callers(String... signatures) {
        var wanted = Pattern.compile(String.join("|", signatures));
        var found = new TreeMap<String, Set<String>>();
        for (JavaClass from : CLASSES) {
            for (var call : from.getCodeUnitAccessesFromSelf()) {
                JavaClass owner = call.getTargetOwner();
                if (owner.getName().startsWith("io.walrus")) {
                    continue;
                }
                var signature =
                        new StringJoiner(
                                ",", owner.getSimpleName() + "." + call.getName() + "(", ")");
                call.getTarget()
                        .getRawParameterTypes()
                        .forEach(type -> signature.add(type.getSimpleName()));
                if (wanted.matcher(signature.toString()).matches()) {
                    found.computeIfAbsent(
                                    from.getName().replaceAll(".*\\.|\\$.*", ""),
                                    name -> new TreeSet<>())
                            .add(signature + " in line " + call.getLineNumber());
                }
            }
        }
        return found;
    }

    @Test
    void useOfAFutureIsReported() {
        JavaClasses api = CLASSES.that(equivalentTo(WalrusNode.class));

        assertThatThrownBy(() -> NO_VERTX_FUTURES.check(api))
                .hasMessageContaining("WalrusNode.start()");
    }

    @Test
    void brokenRuleIsReported() {
        assertThatThrownBy(() -> onlyImports("io.walrus.node.task", "java.lang..").check(CLASSES))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("io.walrus.node.task.Stages");
    }

    private static ArchRule onlyImports(String packages, String... allowed) {
        return com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes()
                .that()
                .resideInAPackage(packages)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(allowed);
    }

    private static Outside importsOf(String library) {
        return packages ->
                noClasses()
                        .that()
                        .resideOutsideOfPackage(packages)
                        .should()
                        .dependOnClassesThat()
                        .resideInAPackage(library);
    }

    private interface Outside {
        ArchRule outside(String packages);
    }
}
