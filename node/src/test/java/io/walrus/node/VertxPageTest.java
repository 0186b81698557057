package io.walrus.node;

import static io.walrus.node.NodeFixture.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs each Java snippet of the Vert.x page, and the README's program, against a fresh node. A
 * snippet must print exactly the lines that its {@code // prints} comments announce.
 */
class VertxPageTest {

    private static final Path ROOT = Path.of(System.getProperty("walrus.root", ".."));
    private static final Pattern JAVA_BLOCK = Pattern.compile("```java\\R(.*?)```", Pattern.DOTALL);
    private static final Pattern PRINTS = Pattern.compile("// prints (.*)");
    private static final String ADDRESS = "127.0.0.1:8080";

    /** The nested class hides java.lang.System, so that a snippet prints to the test. */
    private static final String TEMPLATE =
            """
            import io.vertx.core.*;
            import io.vertx.core.buffer.Buffer;
            import io.vertx.core.eventbus.DeliveryOptions;
            import io.vertx.core.json.JsonObject;
            import io.walrus.client.*;
            import io.walrus.client.bus.*;
            import io.walrus.node.WalrusNode;
            public class Snippet {
                static class System { static java.io.PrintStream out, err; }
                static Vertx vertx;
                public static void run(Vertx given, java.nio.file.Path dir, java.io.PrintStream out) {
                    vertx = given;
                    System.out = System.err = out;
                    %s
                }
            }
            """;

    private static final JavaCompiler JAVAC = ToolProvider.getSystemJavaCompiler();

    /** Opens the jars once for all snippets. */
    private static final StandardJavaFileManager FILES =
            JAVAC.getStandardFileManager(null, null, UTF_8);

    @TempDir private Path dir;

    @AfterAll
    static void closeJars() throws IOException {
        FILES.close();
    }

    static Stream<String> snippets() throws IOException {
        return blocksOf("node/docs/vertx.md").filter(block -> !block.contains("@Test"));
    }

    @ParameterizedTest(name = "snippet {index}")
    @MethodSource("snippets")
    void snippetPrintsWhatItsCommentsSay(String snippet) throws Exception {
        List<String> expected =
                PRINTS.matcher(snippet).results().map(line -> line.group(1)).toList();
        assertThat(expected).as("the // prints comments").isNotEmpty();

        assertPrints(snippet, expected);
    }

    @Test
    void handlersUseTheUnorderedExecuteBlocking() throws IOException {
        assertThat(snippets())
                .filteredOn(snippet -> snippet.contains("-> vertx.executeBlocking("))
                .isNotEmpty()
                .allMatch(snippet -> snippet.contains(", false)"));
    }

    @Test
    void readmeProgramHandlesItsEntry() throws Exception {
        String program =
                blocksOf("README.md")
                        .findFirst()
                        .orElseThrow()
                        .replaceAll("import .*;", "")
                        .replace("public final class", "final class")
                        .replace("Vertx.vertx()", "vertx");

        assertPrints(program + "Mailer.main(new String[0]);", List.of("Welcome, ada@example.com"));
    }

    private static Stream<String> blocksOf(String page) throws IOException {
        return JAVA_BLOCK
                .matcher(Files.readString(ROOT.resolve(page)))
                .results()
                .map(block -> block.group(1));
    }

    /** Only the ports are changed, so that the snippet uses no port of another process. */
    private void assertPrints(String snippet, List<String> expected) throws Exception {
        if (!snippet.contains(ADDRESS)) {
            assertThat(snippet)
                    .as("a client must name " + ADDRESS)
                    .doesNotContain("WalrusClientOptions", "BridgeVerticle");
            run(
                    snippet.replace(
                            "\"clientPort\", 8080", "\"clientPort\", 0).put(\"raftPort\", 0"),
                    expected);
            return;
        }
        try (NodeFixture node = NodeFixture.start(dir.resolve("node"))) {
            run(snippet.replace(ADDRESS, "127.0.0.1:" + node.node().clientPort()), expected);
        }
    }

    private void run(String snippet, List<String> expected) throws Exception {
        compile(snippet);
        var printed = new ByteArrayOutputStream();
        var out = new PrintStream(printed, true, UTF_8);
        Vertx vertx = Vertx.vertx().exceptionHandler(out::println);
        try (var loader =
                new URLClassLoader(new URL[] {dir.toUri().toURL()}, getClass().getClassLoader())) {
            loader.loadClass("Snippet")
                    .getMethod("run", Vertx.class, Path.class, PrintStream.class)
                    .invoke(null, vertx, dir.resolve("embedded"), out);
            Awaitility.await()
                    .untilAsserted(
                            () ->
                                    assertThat(printed.toString(UTF_8).lines())
                                            .containsExactlyInAnyOrderElementsOf(expected));
        } finally {
            await(vertx.close());
        }
    }

    private void compile(String snippet) throws IOException {
        Path source = Files.writeString(dir.resolve("Snippet.java"), TEMPLATE.formatted(snippet));
        var errors = new StringWriter();
        List<String> options =
                List.of("-proc:none", "-classpath", System.getProperty("java.class.path"));
        boolean compiles =
                JAVAC.getTask(errors, FILES, null, options, null, FILES.getJavaFileObjects(source))
                        .call();
        assertThat(compiles).as(errors.toString()).isTrue();
    }
}
