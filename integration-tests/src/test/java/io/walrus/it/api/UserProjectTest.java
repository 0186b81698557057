package io.walrus.it.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * A Maven project of its own, outside of this build, that imports the BOM and depends on {@code
 * walrus-node}. It resolves from a local repository below {@code target}, which this test fills as
 * {@code mvn install} fills the usual one.
 */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
@Tag("slow")
class UserProjectTest {

    private static final long MINUTES_MAX = 8;
    private static final String JVM_OPTIONS = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC";

    private static final Path ROOT =
            Path.of(System.getProperty("walrus.root", "..")).toAbsolutePath().normalize();
    private static final Path TARGET = ROOT.resolve("integration-tests/target");
    private static final Path REPOSITORY = TARGET.resolve("user-repository");
    private static final Path PROJECT = TARGET.resolve("user-project");

    /** Artifact by directory. */
    private static final Map<String, String> MODULES =
            Map.of(
                    "wal", "walrus-wal",
                    "raft-metadata", "walrus-raft-metadata",
                    "client-sdk", "walrus-client",
                    "node", "walrus-node");

    @BeforeEach
    void installTheModules() throws Exception {
        install(ROOT.resolve("node/bom/target/published-pom.xml"), "walrus-bom", ".pom");
        for (Map.Entry<String, String> module : MODULES.entrySet()) {
            Path target = ROOT.resolve(module.getKey()).resolve("target");
            install(target.resolve("published-pom.xml"), module.getValue(), ".pom");
            String jar = module.getValue() + "-" + version() + ".jar";
            install(target.resolve(jar), module.getValue(), ".jar");
        }
        install(
                ROOT.resolve("node/target/walrus-node-" + version() + "-kafka.jar"),
                "walrus-node",
                "-kafka.jar");

        Path source = Path.of(getClass().getResource("user-project").toURI());
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                copy(file, PROJECT.resolve(source.relativize(file).toString()));
            }
        }
    }

    private static String version() {
        return System.getProperty("walrus.version");
    }

    private static void install(Path file, String artifact, String ending) throws IOException {
        assertThat(file).as("run mvn verify, which builds the jars first").exists();
        Path dir = REPOSITORY.resolve("io/walrus").resolve(artifact).resolve(version());
        copy(file, dir.resolve(artifact + "-" + version() + ending));
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to.getParent());
        Files.copy(from, to, StandardCopyOption.REPLACE_EXISTING);
    }

    @Test
    void dependencyBringsTheTestedLibrariesWithoutThoseOfTheCommandLine() throws Exception {
        build("test");
        SortedSet<String> jars = jars(Files.readString(PROJECT.resolve("target/class-path.txt")));
        assertThat(jars)
                .as("libraries in the versions of this build")
                .contains("walrus-node-" + version() + ".jar")
                .isSubsetOf(withModules(jars(System.getProperty("java.class.path"))));
        assertThat(jars)
                .as("libraries that only the command line needs")
                .noneMatch(jar -> jar.matches("(jline|progressbar|ascii-table)-.*"));
        assertThat(jars)
                .as("libraries that only the Kafka port needs")
                .noneMatch(jar -> jar.matches(".*(kafka|zstd|snappy|lz4).*"));
        assertThat(jars).as("the library for OIDC").noneMatch(jar -> jar.startsWith("nimbus-"));
        assertThat(jars).as("the AWS SDK").noneMatch(jar -> jar.startsWith("sdk-core-"));
        assertThat(jars)
                .as("logging libraries")
                .filteredOn(jar -> jar.matches(".*(slf4j|logback|log4j).*"))
                .singleElement(InstanceOfAssertFactories.STRING)
                .startsWith("slf4j-api-");
        runModularApplication(Files.readString(PROJECT.resolve("target/class-path.txt")));
    }

    /**
     * Follows the manual: the client and what it brings are modules, and the node is on the class
     * path.
     */
    private static void runModularApplication(String dependencies) throws Exception {
        Map<Boolean, String> paths =
                Arrays.stream(dependencies.strip().split(File.pathSeparator))
                        .filter(entry -> entry.endsWith(".jar"))
                        .collect(
                                Collectors.partitioningBy(
                                        jar ->
                                                Path.of(jar)
                                                        .getFileName()
                                                        .toString()
                                                        .matches(
                                                                "(walrus-client|vertx|netty|jackson|picocli)-.*"),
                                        Collectors.joining(File.pathSeparator)));
        String classes = Files.createTempDirectory(TARGET, "modular").toString();
        String modules = classes + File.pathSeparator + paths.get(true);
        Path bin = Path.of(System.getProperty("java.home"), "bin");
        run(
                new ProcessBuilder(
                        bin.resolve("javac").toString(),
                        "--add-reads",
                        "shop=ALL-UNNAMED",
                        "-cp",
                        paths.get(false),
                        "-p",
                        paths.get(true),
                        "-d",
                        classes,
                        "src/modular/module-info.java",
                        "src/modular/shop/Main.java"));
        run(
                new ProcessBuilder(
                        bin.resolve("java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "--add-reads",
                        "shop=ALL-UNNAMED",
                        "--add-modules",
                        "ALL-DEFAULT",
                        "-p",
                        modules,
                        "-cp",
                        paths.get(false),
                        "-m",
                        "shop/shop.Main",
                        classes + "-data"));
        assertThat(TARGET.resolve("user-project.log")).content().contains("Order[due=2030-05-17]");
    }

    @Test
    void embeddedKafkaPortWorksBesideAnotherVersionOfKafkaClients() throws Exception {
        build("-Pkafka", "test");
        assertThat(TARGET.resolve("user-project.log"))
                .content()
                .contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");
    }

    @Test
    void everyModuleIsPublishedWithAllThatItsUsersAskFor() throws IOException {
        for (String module : MODULES.values()) {
            Path dir = REPOSITORY.resolve("io/walrus").resolve(module).resolve(version());
            assertThat(dir.resolve(module + "-" + version() + ".pom"))
                    .content()
                    .contains("<name>", "<description>", "<licenses>", "<developers>")
                    .doesNotContain("<parent>", "<repositories>", "${");
            assertThat(dir.resolve(module + "-" + version() + ".pom"))
                    .content()
                    .as("only Micrometer chooses the version of the Prometheus libraries")
                    .doesNotContain("<groupId>io.prometheus</groupId>");
        }
    }

    private static void build(String... arguments) throws IOException, InterruptedException {
        var builder =
                new ProcessBuilder(
                        Path.of(System.getProperty("walrus.maven"), "bin", "mvn").toString(),
                        "--batch-mode",
                        "--no-transfer-progress",
                        "--offline",
                        "-DargLine=" + JVM_OPTIONS,
                        "-Daether.offline.protocols=file",
                        "-Dmaven.repo.local=" + REPOSITORY);
        builder.command().addAll(List.of(arguments));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("MAVEN_OPTS", JVM_OPTIONS);
        run(builder);
    }

    private static void run(ProcessBuilder builder) throws IOException, InterruptedException {
        Path log = TARGET.resolve("user-project.log");
        Process process =
                builder.directory(PROJECT.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        try {
            boolean ended = process.waitFor(MINUTES_MAX, TimeUnit.MINUTES);
            assertThat(ended).as("the build ended: " + Files.readString(log)).isTrue();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        assertThat(process.exitValue()).as(Files.readString(log)).isZero();
    }

    private static SortedSet<String> jars(String classPath) {
        var names = new TreeSet<String>();
        Arrays.stream(classPath.split(File.pathSeparator))
                .filter(entry -> entry.endsWith(".jar"))
                .forEach(entry -> names.add(Path.of(entry).getFileName().toString()));
        return names;
    }

    /** A build that does not package has directories of classes in the place of our own jars. */
    private static SortedSet<String> withModules(SortedSet<String> jars) {
        MODULES.values().forEach(module -> jars.add(module + "-" + version() + ".jar"));
        return jars;
    }
}
