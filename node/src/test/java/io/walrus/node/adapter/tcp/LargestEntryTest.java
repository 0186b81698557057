package io.walrus.node.adapter.tcp;

import static io.walrus.node.NodeFixture.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.client.DeadLetter;
import io.walrus.client.Entry;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.node.junit.WalrusExtension;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.TopicName;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The largest entry that a node accepts, and its dead letter, can be read and moved. */
@Tag("slow")
class LargestEntryTest {

    /** Above the default, so the command line has to ask for it. */
    private static final int FRAME_BYTES_MAX = 1_200_000;

    private static final String LONGEST_NAME = "n".repeat(TopicName.TOPIC_LENGTH_MAX);

    @RegisterExtension
    private static final WalrusExtension WALRUS =
            WalrusExtension.nodes(1).with(draft -> draft.frameBytesMax = FRAME_BYTES_MAX);

    private final Buffer largest = Buffer.buffer("x".repeat(FRAME_BYTES_MAX));

    @TempDir private Path dir;

    private record Run(int exitCode, String out, String err) {}

    @Test
    void largestEntryAndItsDeadLetterAreReadExportedImportedAndRedriven() {
        WalrusClient client = WALRUS.client();
        await(client.register("t"));
        // A client in the node's process has no request header, so it can send the most.
        await(client.put("t", largest));
        TopicGroup group = client.group("t", "g");
        await(group.create(new TopicGroupOptions().setDeliveriesMax(1).setDeadLetters("dead")));
        List<TakenEntry> taken = await(group.take(new TakeOptions()));
        await(group.giveBack(taken, 0, "\u0001".repeat(Receipt.WHY_CHARS_MAX)));
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(() -> await(group.state()).getLong("dead_letters") == 1);
        Buffer letter = first("dead");
        assertThat(DeadLetter.read(letter).orElseThrow().payload()).isEqualTo(largest);

        assertThat(walrus("fetch", "dead", "1", "0")).isEqualTo(letter + "\n");
        assertThat(walrus("get", "dead")).isEqualTo(letter + "\n");
        assertThat(copy("t", "t2")).isEqualTo(largest);
        assertThat(copy("dead", LONGEST_NAME)).isEqualTo(letter);

        walrus("group", "redrive", "t", "g");
        assertThat(walrus("group", "take", "t", "g", "--wait", "60s")).isEqualTo(largest + "\n");
    }

    @Test
    void putSendsAWholeFileUpToTheLimitOfTheNode() throws IOException {
        String content = "x".repeat(FRAME_BYTES_MAX - "PUT whole ".length());
        Path file = Files.writeString(dir.resolve("whole"), content);
        await(WALRUS.client().register("whole"));

        walrus("put", "whole", "--whole", "--file", file.toString());

        assertThat(first("whole")).isEqualTo(Buffer.buffer(content));
    }

    @Test
    void importDoesNotUseTheMarginForALargerEntry() throws IOException {
        Path file = Files.writeString(dir.resolve("larger"), line(FRAME_BYTES_MAX + 1));
        await(WALRUS.client().register("larger"));

        Run run = run("topic", "import", "larger", file.toString());

        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains("line 1", "frameBytesMax of at least 1200001");
    }

    private static String line(int entryBytes) {
        return "{\"text\":\"" + "x".repeat(entryBytes) + "\"}\n";
    }

    private Buffer copy(String from, String to) {
        String file = dir.resolve(from + ".gz").toString();
        walrus("topic", "export", from, file);
        await(WALRUS.client().register(to));
        walrus("topic", "import", to, file);
        return first(to);
    }

    private static Buffer first(String topic) {
        return await(WALRUS.client().fetch(topic, 1, 0)).map(Entry::payload).orElseThrow();
    }

    private String walrus(String... words) {
        Run run = run(words);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }

    private Run run(String... words) {
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        var streams =
                new CliStreams(
                        InputStream.nullInputStream(),
                        out,
                        new PrintStream(err, true, UTF_8),
                        false,
                        false,
                        false,
                        false,
                        UTF_8,
                        dir.resolve("history"));
        String[] arguments =
                Stream.concat(Stream.of("--addr", WALRUS.addresses()), Stream.of(words))
                        .toArray(String[]::new);
        int exitCode = WalrusCommandLine.run(streams, arguments, () -> new Object[0]);
        return new Run(exitCode, out.toString(UTF_8), err.toString(UTF_8));
    }
}
