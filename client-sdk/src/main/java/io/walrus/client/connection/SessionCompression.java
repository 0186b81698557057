package io.walrus.client.connection;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.ReplyContents;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.PlacedBatch;
import io.walrus.internal.WholeBatch;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Fields;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the appends and reads of one connection with APPENDZ and READZ, and expands the replies,
 * so that the rest of the client never sees a compressed batch.
 *
 * <p>The connection first asks HELLO for the server's verbs, because later appends would overtake
 * one that had to be resent in another form. Used on the connection's context only.
 */
final class SessionCompression {

    /** A shorter append gains too little. */
    private static final int APPEND_BYTES_MIN = 512;

    /** Until it has read this much, a client without a codec saves the round trip for HELLO. */
    private static final int PLAIN_READ_BYTES_MAX = 128 << 10;

    private enum Hello {
        NOT_SENT,
        SENT,
        ANSWERED
    }

    private final BatchCodec codec;
    private final int frameBytesMax;
    private Hello hello = Hello.NOT_SENT;
    private long plainReadBytes;
    private int appendBytesMax;
    private int requestBytesMax;
    private boolean needsLimit;
    private boolean readsBatches;

    SessionCompression(WalrusClientOptions options) {
        this.codec = BatchCodec.valueOf(options.getCompression().name());
        this.frameBytesMax = options.getFrameBytesMax();
    }

    /** Returns true once, for the request that a HELLO must precede. */
    boolean startsHelloFor(Command next) {
        if (hello != Hello.NOT_SENT || !gainsFromHello(next)) {
            return false;
        }
        hello = Hello.SENT;
        return true;
    }

    private boolean gainsFromHello(Command next) {
        boolean compresses = codec != BatchCodec.NONE;
        return next.verb() == Verb.READX
                ? compresses || plainReadBytes > PLAIN_READ_BYTES_MAX
                : next.verb().group() == Verb.Group.APPEND && (compresses || needsLimit);
    }

    /** Returns 0 until the node has reported its limit, for which the next append then asks. */
    int askForRequestBytesMax() {
        needsLimit = true;
        return requestBytesMax;
    }

    boolean awaitsHello() {
        return hello == Hello.SENT;
    }

    /** The size of the longest request that is compressed, or 0 if none is. */
    int appendBytesMax() {
        return appendBytesMax;
    }

    /** Returns what to send in place of a request, if anything. */
    @Nullable Command replacementOf(Command command) {
        Command.OnTopic other = null;
        if (readsBatches && command.unpinned() instanceof PlacedRead read) {
            other = batchRead(read);
        } else if (appendBytesMax > 0 && CommandWriter.bodyBytesMax(command) <= appendBytesMax) {
            // A longer request is left to the server's limits as it is.
            other = batchAppend(command.unpinned());
        }
        return other == null ? null : Fields.replace(command, other);
    }

    private static BatchCommand.@Nullable Read batchRead(PlacedRead read) {
        if (read.maxBytes() < PlacedBatch.READ_BYTES_MIN) {
            return null;
        }
        // The fallbacks that can only decompress are slower than the network.
        int codecs = PlacedBatch.codecs(BatchCodec::canCompress);
        return new BatchCommand.Read(
                read.topic(),
                read.segment(),
                read.offset(),
                read.maxBytes(),
                PlacedBatch.EXPANDED_ENTRIES_MAX,
                codecs,
                0,
                0,
                0);
    }

    /** A PUT stays as it is, because the node chooses its partition by its content. */
    private BatchCommand.@Nullable Append batchAppend(Command append) {
        return switch (append) {
            case Command.AppendBatch _, Command.Append _ ->
                    compressed((Command.OnTopic) append, 0, 0, 0, Optional.empty());
            case Command.AppendNumbered it when it.producer() != 0 ->
                    compressed(it, it.segment(), it.producer(), it.sequence(), Optional.empty());
            case RecordCommand.Append it ->
                    compressed(it, it.segment(), it.producer(), it.sequence(), Optional.empty());
            case TransactionCommand.AppendRecords it ->
                    compressed(
                            it,
                            it.segment(),
                            it.producer().producerId(),
                            it.sequence(),
                            Optional.of(new BatchCommand.Transactional(it.producer(), it.joins())));
            default -> null;
        };
    }

    private BatchCommand.@Nullable Append compressed(
            Command.OnTopic append,
            int segment,
            long producer,
            long sequence,
            Optional<BatchCommand.Transactional> transaction) {
        if (append.entryBytes() < APPEND_BYTES_MIN) {
            return null;
        }
        List<ByteBuffer> payloads =
                append.entries().stream().map(entry -> ByteBuffer.wrap(entry.getBytes())).toList();
        WholeBatch batch = WholeBatch.of(payloads, append instanceof Command.OnRecords, codec);
        // Each reader would pay to decompress a batch that has hardly shrunk.
        if (batch.encodedBytes() > batch.plainBytes() - batch.plainBytes() / 16) {
            return null;
        }
        return new BatchCommand.Append(
                append.topic(),
                segment,
                producer,
                sequence,
                transaction,
                batch.appendTo(Buffer.buffer(batch.encodedBytes())));
    }

    /**
     * Returns the reply to the caller's request.
     *
     * @throws IllegalArgumentException if a batch is malformed, or exceeds the limits of the read
     */
    Reply received(Command sent, Reply reply, int replyBytes) {
        if (hello == Hello.SENT && sent instanceof Command.Hello) {
            hello = Hello.ANSWERED;
            learn(ReplyContents.jsonOrEmpty(reply));
        } else if (reply instanceof Reply.Batch batch) {
            if (sent instanceof BatchCommand.Read read) {
                return expanded(read, batch);
            }
            plainReadBytes += replyBytes;
        }
        return reply;
    }

    private void learn(JsonObject server) {
        // Only another node is told the store, and nodes choose their verbs themselves.
        if (!server.containsKey("store")
                && server.getValue("verbs") instanceof JsonArray verbs
                && server.getValue("frame_bytes_max") instanceof Integer limit) {
            readsBatches = verbs.contains(Verb.READZ.name());
            boolean compresses = codec != BatchCodec.NONE && verbs.contains(Verb.APPENDZ.name());
            requestBytesMax = Math.min(limit, frameBytesMax);
            appendBytesMax = compresses ? requestBytesMax : 0;
        }
    }

    /** Converts a reply to READZ into that to READX. */
    static Reply.Batch expanded(BatchCommand.Read read, Reply.Batch reply) {
        var entries = new ArrayList<Buffer>(reply.entries().size());
        long bytes = 0;
        long count = 0;
        for (Buffer entry : reply.entries()) {
            if (!PlacedBatch.isOne(entry)) {
                entries.add(entry);
                continue;
            }
            PlacedBatch placed = PlacedBatch.read(ByteBuffer.wrap(entry.getBytes()));
            WholeBatch batch = placed.batch();
            bytes += PlacedBatch.expandedBytes(batch);
            count += batch.count();
            if (bytes > read.maxBytes()
                    || count > read.maxEntries()
                    || !PlacedBatch.isReadable(read.codecs(), batch)) {
                throw new IllegalArgumentException(
                        "expected at most %d entries and %d bytes in a requested codec, got %d and %d in %s"
                                .formatted(
                                        read.maxEntries(),
                                        read.maxBytes(),
                                        count,
                                        bytes,
                                        batch.codec()));
            }
            placed.expandInto(entries);
        }
        return new Reply.Batch(reply.nextSegment(), reply.nextOffset(), entries);
    }
}
