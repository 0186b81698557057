package io.walrus.node.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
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
        var bytes = new ByteArrayOutputStream();
        var out = new PrintStream(bytes, true, UTF_8);
        new CommandLine(new WalCommand(out, out))
                .execute("dump", dir.resolve("log").toString(), "--topic", "events/1");

        assertThat(bytes.toString(UTF_8).lines())
                .map(line -> line.substring(line.indexOf("Z ") + 2))
                .containsExactly("3 \"one\"", "3 \"two\"", "0 \"\"");
    }

    private static void append(WalrusClient client, long producer, TopicRecord record) {
        NodeFixture.await(
                client.send(
                        new RecordCommand.Append(
                                "events", 0, producer, 0, List.of(RecordFormat.encode(record)))));
    }
}
