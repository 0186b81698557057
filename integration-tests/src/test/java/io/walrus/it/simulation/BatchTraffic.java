package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.PlacedBatch;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.peer.PeerTransport.Connection;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Turns about half of the clients' appends and reads into their compressed forms, so that every
 * workload checks batches too. Each request is chosen anew, so a resend may have the other form.
 *
 * <p>Below the feature level, a member may run an older release. The run therefore fails if a node
 * then stores or serves a batch, or sends a request for batches to another node.
 */
final class BatchTraffic {

    /** A node keeps a small Kafka batch whole only if compression has made it smaller. */
    static final String PADDING = "-".repeat(150);

    private static final List<BatchCodec> CODECS = List.of(BatchCodec.values());

    /** What has happened to whole batches, so that a test can require it. */
    final Set<String> observed = new TreeSet<>();

    private final Cluster cluster;
    private final Timeline time;
    private boolean isEnabled;

    BatchTraffic(Cluster cluster) {
        this.cluster = cluster;
        this.time = cluster.time;
    }

    /** Without this, as in most scripts, clients send exactly what they are given. */
    void enable() {
        isEnabled = true;
    }

    /** Decides whether the next request uses batches. */
    boolean chooses() {
        return isEnabled && time.chance(0.5);
    }

    Compression kafkaCompression() {
        return isEnabled
                ? Compression.of(CompressionType.forId(time.oneOf(CODECS).id())).build()
                : Compression.NONE;
    }

    Future<Reply> send(Connection connection, Command command) {
        if (command instanceof PlacedRead read && chooses()) {
            return connection.send(withBatches(read)).map(this::expanded);
        }
        return connection.send(
                command.entries().isEmpty() || !chooses() ? command : compressed(command));
    }

    private Command withBatches(PlacedRead read) {
        int codecs = PlacedBatch.codecs(codec -> time.chance(0.8));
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

    private Command compressed(Command command) {
        if (command instanceof RecordCommand.Append it) {
            return new BatchCommand.Append(
                    it.topic(),
                    it.segment(),
                    it.producer(),
                    it.sequence(),
                    Optional.empty(),
                    batchOf(it, true));
        }
        if (command instanceof TransactionCommand.AppendRecords it) {
            var transaction = new BatchCommand.Transactional(it.producer(), it.joins());
            return new BatchCommand.Append(
                    it.topic(),
                    it.segment(),
                    it.producer().producerId(),
                    it.sequence(),
                    Optional.of(transaction),
                    batchOf(it, true));
        }
        if (command instanceof Command.AppendNumbered it) {
            return new BatchCommand.Append(
                    it.topic(),
                    it.segment(),
                    it.producer(),
                    it.sequence(),
                    Optional.empty(),
                    batchOf(it, false));
        }
        if (command instanceof Command.AppendBatch it) {
            return new BatchCommand.Append(
                    it.topic(), 0, 0, 0, Optional.empty(), batchOf(it, false));
        }
        return command;
    }

    private Buffer batchOf(Command append, boolean isRecords) {
        List<ByteBuffer> payloads =
                append.entries().stream().map(entry -> ByteBuffer.wrap(entry.getBytes())).toList();
        return Buffer.buffer(
                WholeBatch.of(payloads, isRecords, time.oneOf(CODECS)).encode(0).array());
    }

    private Reply expanded(Reply reply) {
        if (!(reply instanceof Reply.Batch read)) {
            return reply;
        }
        List<Buffer> entries = new ArrayList<>();
        for (Buffer entry : read.entries()) {
            if (PlacedBatch.isOne(entry)) {
                PlacedBatch placed = PlacedBatch.read(ByteBuffer.wrap(entry.getBytes()));
                WholeBatch batch = placed.batch();
                observe("read " + batch.form());
                if (batch.offsetCount() > batch.count()) {
                    observe("read with holes");
                }
                placed.expandInto(entries);
            } else {
                entries.add(entry);
            }
        }
        return new Reply.Batch(read.nextSegment(), read.nextOffset(), entries);
    }

    /** Checks a batch in the reply to a Fetch. No topic of a run names a codec. */
    void fetched(String library, RecordBatch batch) {
        if (batch.isCompressed()) {
            CompressionType codec = batch.compressionType();
            observe("fetched " + codec);
            boolean canRead =
                    library.equals(KafkaLink.LIBRDKAFKA)
                            ? codec == CompressionType.LZ4 || codec == CompressionType.SNAPPY
                            : List.of(KafkaLink.JAVA, KafkaLink.FRANZ_GO, KafkaLink.SARAMA)
                                    .contains(library);
            if (!canRead) {
                time.fail("the Kafka library '%s' got a batch in %s".formatted(library, codec));
            }
        }
    }

    void sentByPeer(Command command) {
        if (command.unpinned() instanceof BatchCommand.Append append) {
            observe(
                    append.transaction().isPresent()
                            ? "forwarded transactional"
                            : append.producer() == 0 ? "forwarded plain" : "forwarded idempotent");
        } else if (command.unpinned() instanceof BatchCommand.Read) {
            observe("read by a peer");
        }
    }

    void observe(String event) {
        observed.add(event);
        int level = cluster.consensus.state().featureLevel();
        if (level < FeatureLevel.SAFEGUARDS) {
            time.fail("a batch was used at feature level %d: %s".formatted(level, event));
        }
    }
}
