package io.walrus.cli.connection;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.DeadLetter;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.report.ReportJson;
import io.walrus.report.ServerReport;
import java.util.List;
import java.util.Optional;

/**
 * The longest request that a server accepts, and what follows from that for an import.
 *
 * @param marginBytes see {@link FrameParser#MARGIN_BYTES}; 0 for a server of an earlier release
 * @param recordBytesMax see {@link FrameParser#RECORD_BYTES_MAX}; 0 for a server before 0.3.0 or
 *     without a Kafka port
 */
public record FrameLimit(int bytesMax, int marginBytes, int recordBytesMax) {

    /** Room for the header of any request that carries entries, also between nodes. */
    private static final int HEADER_BYTES_MAX = 1 << 10;

    public FrameLimit(int bytesMax, int marginBytes) {
        this(bytesMax, marginBytes, 0);
    }

    /** Reads the reply to HELLO. */
    public static FrameLimit of(Reply hello) {
        JsonObject json =
                hello instanceof Reply.Json text ? ServerConnection.json(text) : new JsonObject();
        ServerReport server = ReportJson.read(json, ServerReport.class);
        return new FrameLimit(
                server.frameBytesMax() == 0 ? FrameParser.FRAME_BYTES_MAX : server.frameBytesMax(),
                Math.min(FrameParser.MARGIN_BYTES, server.frameMarginBytes()),
                Math.min(FrameParser.RECORD_BYTES_MAX, server.recordBytesMax()));
    }

    /** The size of the largest entry that can be imported or restored, without the margin. */
    int entryBytesMax() {
        return Math.max(bytesMax, recordBytesMax);
    }

    /** Whether an entry of a backup fits into a request. */
    public boolean admitsStored(int entryBytes) {
        return entryBytes <= entryBytesMax() - HEADER_BYTES_MAX + marginBytes;
    }

    /** How many bytes the entries of a batch may take together, with their lengths. */
    public int batchBytesMax() {
        return bytesMax - HEADER_BYTES_MAX;
    }

    /**
     * Checks that an entry fits into a request. Only headers may use the margin, so that the dead
     * letter of an imported entry can be imported too.
     *
     * @throws IllegalArgumentException if it is too large
     */
    public void check(String topic, TopicRecord record) {
        Buffer entry = record.isPlain() ? record.payload() : RecordFormat.encode(record);
        if (entry.length() <= batchBytesMax()) {
            return;
        }
        long needed =
                marginBytes == 0
                        ? CommandWriter.bodyBytesMax(
                                new Command.AppendNumbered(topic, 1, 0, 0, List.of(entry)))
                        : Math.max(
                                entry.length()
                                        - record.payload().length()
                                        + withoutLetterHeaders(record.payload()).length(),
                                entry.length() + HEADER_BYTES_MAX - marginBytes);
        if (needed > entryBytesMax()) {
            throw new IllegalArgumentException(
                    ("the entry is %d bytes long and requires a frameBytesMax of"
                                    + " at least %d, but the nodes use %d; raise it%s")
                            .formatted(
                                    entry.length(),
                                    needed,
                                    bytesMax,
                                    marginBytes == 0 ? ", or upgrade the nodes" : ""));
        }
    }

    /** A group that reads dead letters has dead letters too, so the headers can be nested. */
    private static Buffer withoutLetterHeaders(Buffer entry) {
        Buffer payload = entry;
        while (entry.length() - payload.length() <= FrameParser.MARGIN_BYTES) {
            Optional<DeadLetter> letter = DeadLetter.read(payload);
            if (letter.isEmpty() || letter.get().group().isEmpty()) {
                break;
            }
            payload = letter.get().payload();
        }
        return payload;
    }
}
