package io.walrus.node;

import static io.walrus.node.NodeFixture.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.walrus.client.WalrusClient;
import io.walrus.node.junit.WalrusExtension;
import io.walrus.testing.ManualPage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Compiles and runs the Java blocks of the pages for Java developers, and the README's program,
 * against a node without topics. A block must print exactly the lines that its {@code // prints}
 * comments announce. A complete program is compiled with its own imports only.
 */
@Tag("slow")
class VertxPageTest {

    private static final List<String> PAGES =
            List.of(
                    "develop/setup.md",
                    "develop/vertx.md",
                    "develop/java-client.md",
                    "develop/typed-topics.md",
                    "develop/workers.md",
                    "develop/transactions.md",
                    "develop/event-bus.md",
                    "develop/tracing.md",
                    "develop/event-sourcing.md");
    private static final Pattern JAVA_BLOCK = Pattern.compile("```java\\R(.*?)```", Pattern.DOTALL);
    private static final Pattern CLASS = Pattern.compile("(?m)^(?:public final )?class (\\w+)");
    private static final Pattern PRINTS = Pattern.compile("// prints (.*)");
    private static final String ADDRESS = "127.0.0.1:8080";

    /** Precedes a fragment that does not connect to the node itself. */
    private static final String CLIENT =
            """
            WalrusClient client = WalrusClient.create(
                    vertx, new WalrusClientOptions().setAddresses("127.0.0.1:8080"));
            """;

    /** Hides java.lang.System, so that a program prints to the test and uses the test's Vert.x. */
    private static final String SYSTEM =
            """
            public class System {
                static io.vertx.core.Vertx vertx;
                static java.io.PrintStream out, err;
                public static void set(io.vertx.core.Vertx given, java.io.PrintStream printed) {
                    vertx = given;
                    out = err = printed;
                }
            }
            """;

    @RegisterExtension static final WalrusExtension WALRUS = WalrusExtension.nodes(1);

    /** The position of a block in this list determines its package. */
    private static final List<String> BLOCKS = new ArrayList<>();

    @TempDir private static Path classes;
    @TempDir private Path dir;

    @BeforeAll
    static void compileAllBlocks() throws IOException {
        BLOCKS.add(blocksOf("README.md").get(0));
        for (String page : PAGES) {
            BLOCKS.addAll(blocksOf("node/docs/" + page));
        }
        var arguments =
                new ArrayList<>(
                        List.of(
                                "-proc:none",
                                "-encoding",
                                "UTF-8",
                                "-classpath",
                                System.getProperty("java.class.path")));
        for (String block : BLOCKS) {
            arguments.add(write(packageOf(block), classNameOf(block), programOf(block)));
            arguments.add(write(packageOf(block), "System", SYSTEM));
        }
        var errors = new ByteArrayOutputStream();
        int exitCode =
                ToolProvider.getSystemJavaCompiler()
                        .run(null, errors, errors, arguments.toArray(String[]::new));
        assertThat(exitCode).as(errors.toString(UTF_8)).isZero();
    }

    /** Several blocks use the same names. */
    @AfterEach
    void deleteTopics(WalrusClient client) {
        Awaitility.await().until(() -> WALRUS.node(1).connections() == 0);
        await(client.topics()).forEach(topic -> await(client.delete(topic)));
    }

    static List<Named<String>> snippets() throws IOException {
        var snippets = new ArrayList<Named<String>>();
        for (String page : PAGES) {
            List<String> blocks = blocksOf("node/docs/" + page);
            for (int i = 0; i < blocks.size(); i++) {
                if (!blocks.get(i).contains("@Test")) {
                    snippets.add(Named.of(page + ", block " + (i + 1), blocks.get(i)));
                }
            }
        }
        return snippets;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("snippets")
    void snippetPrintsWhatItsCommentsSay(String snippet) throws Exception {
        List<String> expected =
                PRINTS.matcher(snippet).results().map(line -> line.group(1)).toList();
        assertThat(expected).as("the // prints comments").isNotEmpty();

        assertPrints(snippet, expected);
    }

    @Test
    void everyPageStartsWithCompleteProgram() throws IOException {
        for (String page : PAGES) {
            assertThat(blocksOf("node/docs/" + page).get(0))
                    .as(page)
                    .startsWith("import ")
                    .contains("public static void main(");
        }
    }

    @Test
    void aSnippetRunsOnVirtualThreads() throws IOException {
        assertThat(snippets())
                .map(Named::getPayload)
                .anyMatch(snippet -> snippet.contains("ThreadingModel.VIRTUAL_THREAD"));
    }

    @Test
    void blockingHandlersUseABlockingWorker() throws IOException {
        assertThat(snippets())
                .map(Named::getPayload)
                .anyMatch(
                        snippet ->
                                snippet.contains(".blocking().topic(")
                                        && snippet.contains(".work("))
                .noneMatch(snippet -> snippet.contains("-> vertx.executeBlocking("));
    }

    @Test
    void readmeProgramHandlesItsEntry() throws Exception {
        assertPrints(blocksOf("README.md").get(0), List.of("Welcome, ada@example.com"));
    }

    @Test
    void junitExamplePasses(WalrusClient client) throws Exception {
        String example =
                blocksOf("node/docs/develop/vertx.md").stream()
                        .filter(block -> block.contains("@Test"))
                        .findFirst()
                        .orElseThrow();

        try (URLClassLoader loader = newLoader()) {
            Class<?> test = loader.loadClass(packageOf(example) + "." + classNameOf(example));
            ReflectionSupport.invokeMethod(
                    test.getDeclaredMethod("storesAnOrder", WalrusClient.class),
                    ReflectionSupport.newInstance(test),
                    client);
        }
    }

    private static List<String> blocksOf(String page) throws IOException {
        return JAVA_BLOCK
                .matcher(ManualPage.at(page).text())
                .results()
                .map(block -> block.group(1))
                .toList();
    }

    private static String packageOf(String block) {
        return "block" + BLOCKS.indexOf(block);
    }

    private static String classNameOf(String block) {
        return CLASS.matcher(block)
                .results()
                .findFirst()
                .map(name -> name.group(1))
                .orElse("Fragment");
    }

    /** Changes the ports, so that the program uses no port of another process. */
    private static String programOf(String block) {
        String fragment = block.contains(ADDRESS) ? block : CLIENT + block;
        String program = CLASS.matcher(block).find() ? block : withMainMethod(fragment);
        if (!block.contains(ADDRESS)) {
            assertThat(block)
                    .as("a client must name " + ADDRESS)
                    .doesNotContain("WalrusClientOptions", "BridgeVerticle");
        }
        return program.replace(ADDRESS, WALRUS.addresses())
                .replace("\"clientPort\", 8080", "\"clientPort\", 0).put(\"raftPort\", 0")
                .replace(".listen(8000, ", ".listen(0, ")
                .replace("Vertx.vertx()", "System.vertx");
    }

    private void assertPrints(String block, List<String> expected) throws Exception {
        var printed = new ByteArrayOutputStream();
        var out = new PrintStream(printed, true, UTF_8);
        Vertx vertx = Vertx.vertx().exceptionHandler(out::println);
        try (URLClassLoader loader = newLoader()) {
            loader.loadClass(packageOf(block) + ".System")
                    .getMethod("set", Vertx.class, PrintStream.class)
                    .invoke(null, vertx, out);
            loader.loadClass(packageOf(block) + "." + classNameOf(block))
                    .getMethod("main", String[].class)
                    .invoke(null, (Object) new String[] {dir.resolve("embedded").toString()});
            Awaitility.await()
                    .untilAsserted(
                            () ->
                                    assertThat(printed.toString(UTF_8).lines())
                                            .containsExactlyInAnyOrderElementsOf(expected));
        } finally {
            await(vertx.close());
        }
    }

    /** Writes a source file, and returns its path. */
    private static String write(String packageName, String className, String source)
            throws IOException {
        Path file =
                Files.createDirectories(classes.resolve(packageName)).resolve(className + ".java");
        return Files.writeString(file, "package " + packageName + "; " + source).toString();
    }

    private URLClassLoader newLoader() throws IOException {
        return new URLClassLoader(new URL[] {classes.toUri().toURL()}, getClass().getClassLoader());
    }

    private static String withMainMethod(String fragment) {
        return """
            import io.vertx.core.*;
            import io.vertx.core.buffer.Buffer;
            import io.vertx.core.json.JsonObject;
            import io.walrus.client.*;
            import io.walrus.protocol.TopicRecord;
            public final class Fragment {
                public static void main(String[] args) {
                    Vertx vertx = Vertx.vertx();
                    %s
                }
            }
            """
                .formatted(fragment);
    }
}
