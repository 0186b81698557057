package io.walrus.node.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.operation.transaction.RawTransaction;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.PackedWriter;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class WalDumpOfRecordsTest {

    @TempDir private Path dir;

    @Test
    void dumpShowsTheValuesOfRecords() {
        try (NodeFixture node = NodeFixture.start(dir)) {
            WalrusClient client = node.node().client();
            NodeFixture.await(client.register("events"));
            append(client, 0, TopicRecord.of("key", "one").withHeader("h", "x"));
            append(client, 7, TopicRecord.of("key", "two"));
            append(client, 8, TopicRecord.of("key", null));
        }

        assertThat(run("dump", dir.resolve("log").toString(), "--topic", "events/1").lines())
                .map(line -> line.substring(line.indexOf("Z ") + 2))
                .containsExactly("3 \"one\"", "3 \"two\"", "0 \"\"");
    }

    @Test
    void dumpShowsTheRecordsAndMarkersOfTransactions() {
        try (NodeFixture node = NodeFixture.start(dir)) {
            WalrusClient client = node.node().client();
            NodeFixture.await(client.register("events"));
            new RawTransaction(client, "a").append("events", "kept").end(true);
            new RawTransaction(client, "a").append("events", "dropped").end(false);
        }

        assertThat(run("dump", dir.resolve("log").toString(), "--topic", "events/1"))
                .containsSubsequence(
                        "\"kept\"",
                        "\"commit marker of transaction ",
                        "\"dropped\"",
                        "\"abort marker of transaction ");
    }

    @Test
    void dumpAndStatsShowTheEntriesOfACompressedSegment() {
        try (OpenStore open = OpenStore.in(dir, Runnable::run)) {
            StoredSegment segment = new StoredTopic("events", 1).segment(2).withGeneration(3);
            PackedWriter writer = open.store().packed().writer(segment, 100);
            for (int offset : List.of(10, 50, 70, 90)) {
                writer.add(offset, 1_000, UTF_8.encode("\0at " + offset));
            }
            writer.finish();
        }

        assertThat(run("dump", dir.toString(), "--from", "50", "-n", "2").lines())
                .containsExactly(
                        "events/2 50 1970-01-01T00:00:01Z 5 \"at 50\"",
                        "events/2 70 1970-01-01T00:00:01Z 5 \"at 70\"");
        assertThat(run("stats", dir.toString(), "-o", "json")).contains("\"end\":91,\"entries\":4");
    }

    private static String run(String... words) {
        var bytes = new ByteArrayOutputStream();
        var out = new PrintStream(bytes, true, UTF_8);
        new CommandLine(new WalCommand(out, out)).execute(words);
        return bytes.toString(UTF_8);
    }

    private static void append(WalrusClient client, long producer, TopicRecord record) {
        NodeFixture.await(
                client.send(
                        new RecordCommand.Append(
                                "events", 0, producer, 0, List.of(RecordFormat.encode(record)))));
    }
}
