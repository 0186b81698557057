package io.walrus.cli.entry;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.output.ExitCode;
import io.walrus.client.WalrusClientOptions;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Files as editors, spreadsheets and other systems save them, and back. */
class InputFilesTest extends CliAtServer {

    private static final byte[] BINARY = {'a', '\n', 0, '\r', '\n', (byte) 0xff, (byte) 0xfe, '\n'};

    @TempDir private Path directory;

    @BeforeEach
    void createTopic() {
        log.with("t");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void fileOfAWindowsEditorGivesItsVisibleLines(String charset) throws IOException {
        Path file = saved("\ufeffZo\u00eb\r\n\r\nlast", Charset.forName(charset));

        CliRun run = run("put", "t", "--file", file.toString());

        assertThat(run.err()).isEqualTo("3 of 3 lines acknowledged\n");
        assertThat(entries()).containsExactly("Zo\u00eb", "", "last");
    }

    @Test
    void rawKeepsEveryByteOfALine() throws IOException {
        Path file = saved("\ufeffZo\u00eb\r\nlast", UTF_8);

        assertThat(run("put", "t", "--raw", "--file", file.toString()).exitCode()).isZero();

        assertThat(entries()).containsExactly("\ufeffZo\u00eb\r", "last");
    }

    @Test
    void linesThatAreNotUtf8AreSentAsTheyAreAndToldOnce() throws IOException {
        Path file = saved("ok\nZo\u00eb\nJos\u00e9\n", ISO_8859_1);

        CliRun run = run("put", "t", "--file", file.toString());

        assertThat(run.exitCode()).isZero();
        assertThat(run.errLines())
                .containsExactly(
                        "walrus: line 2 is not valid UTF-8 and is sent unchanged. Use --encoding windows-1252"
                                + " to convert the input, or --raw to suppress this warning.",
                        "3 of 3 lines acknowledged");
        assertThat(log.entries("t").get(1).getBytes()).isEqualTo("Zo\u00eb".getBytes(ISO_8859_1));
        assertThat(run("put", "t", "--raw", "--file", file.toString()).errLines())
                .containsExactly("3 of 3 lines acknowledged");
    }

    @Test
    void anEncodingThatIsNamedIsConverted() throws IOException {
        Path file = saved("Zo\u00eb\r\n", ISO_8859_1);

        assertThat(run("put", "t", "--encoding", "windows-1252", "--file", file.toString()).err())
                .isEqualTo("1 of 1 lines acknowledged\n");

        assertThat(entries()).containsExactly("Zo\u00eb");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16LE", "UTF-16BE"})
    void utf16WithoutAMarkIsToldWithItsCure(String charset) throws IOException {
        Path file = saved("ab\r\ncd\r\n", Charset.forName(charset));

        assertThat(run("put", "t", "--file", file.toString()).errLines().get(0))
                .startsWith("walrus: line 1 looks like UTF-16 without a byte-order mark")
                .contains("--encoding " + charset);
    }

    @Test
    void carriageReturnsAsLineEndsAreReportedWithTheOptionForThem() throws IOException {
        Path file = saved("one\rtwo\r", UTF_8);

        assertThat(run("put", "t", "--file", file.toString()).errLines().get(0))
                .startsWith(
                        "walrus: line 1 contains \\r and is sent as one entry. Use --separator '\\r'");
        assertThat(run("put", "t", "--separator", "\\r", "--file", file.toString()).err())
                .isEqualTo("2 of 2 lines acknowledged\n");
        assertThat(entries()).containsExactly("one\rtwo\r", "one", "two");
    }

    @Test
    void aWholeFileIsOneEntryAndComesBackByteForByte() throws IOException {
        Path file = Files.write(directory.resolve("file"), BINARY);

        assertThat(run("put", "t", "--whole", "--file", file.toString()).err()).isEqualTo("OK\n");
        assertThat(log.entries("t")).containsExactly(Buffer.buffer(BINARY));

        assertThat(run("tail", "t", "--separator", "").outBytes.toByteArray()).isEqualTo(BINARY);
        assertThat(run("fetch", "t", "1", "0", "--separator", "").outBytes.toByteArray())
                .isEqualTo(BINARY);
        assertThat(run("get", "t", "--separator", "").outBytes.toByteArray()).isEqualTo(BINARY);
    }

    @Test
    void aWholeFileThatIsTooLongForAnEntryIsNotSentInPart() throws IOException {
        Path file = Files.write(directory.resolve("file"), new byte[(1 << 20) + 1]);

        CliRun run = run("put", "t", "--whole", "--file", file.toString());

        assertThat(run.exitCode()).isEqualTo(ExitCode.REFUSED);
        assertThat(run.err()).contains("exceeds the limit of 1048576 bytes per entry");
        assertThat(log.entries("t")).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("separators")
    void entriesMayEndWithSomethingElseInBothDirections(String typed, String separator) {
        String input = "a\nb" + separator + separator + "c\r\nd" + separator;

        CliRun put =
                new CliRun()
                        .input(input)
                        .run("put", "t", "-", "--separator", typed, "--addr", server.address());

        assertThat(put.err()).isEqualTo("3 of 3 lines acknowledged\n");
        assertThat(entries()).containsExactly("a\nb", "", "c\r\nd");
        assertThat(run("get", "t", "-n", "3", "--separator", typed).out()).isEqualTo(input);
    }

    private static Stream<Arguments> separators() {
        return Stream.of(
                arguments("\\0", "\0"),
                arguments("\\n\\n", "\n\n"),
                arguments("\\x1e", "\u001e"),
                arguments("\\\\\\t", "\\\t"),
                arguments(";", ";"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "put t x --whole",
                "put t - --whole --batch 2",
                "put t - --whole --raw",
                "put t - --raw --encoding UTF-8",
                "put t - --separator \\q",
                "put t - --encoding nonsense"
            })
    void contradictoryOptionsAreRefused(String line) {
        CliRun run = CliRun.of(line.split(" "));

        assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
        assertThat(run.err()).contains("--");
    }

    @Test
    void aTokenFileOfAWindowsEditorHoldsTheToken() throws IOException {
        Path file = saved("\ufeffwt-secret\r\n", Charset.forName("UTF-16LE"));
        var options = new ServerOptions();
        new CommandLine(new Empty())
                .addMixin("server", options)
                .parseArgs("--token-file", file.toString());

        WalrusClientOptions client = options.given().clientOptions();

        assertThat(client.getToken()).isEqualTo("wt-secret");
    }

    @Test
    void commandsFromAFileOfAWindowsEditorRun() {
        CliRun run =
                new CliRun()
                        .input("\u00ef\u00bb\u00bfput t hello\r\nget t\r\n")
                        .run("--addr", server.address());

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).isEqualTo("hello\n");
    }

    @CommandLine.Command
    private static final class Empty {}

    private List<String> entries() {
        return log.entries("t").stream().map(entry -> entry.toString(UTF_8)).toList();
    }

    private Path saved(String text, Charset charset) throws IOException {
        return Files.write(directory.resolve("file"), text.getBytes(charset));
    }
}
