package io.walrus.node.segment.read;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.KeyPage;
import io.walrus.internal.backup.DigestReply;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.keys.KeyIndex;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.GenerationCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.KeyRunCommand;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * How to ask another replica about a segment.
 *
 * @param isEnd whether an answer depends on where the segment ends
 */
public record PeerQuestion<T>(
        Command.OnTopic command, Function<Reply, T> decoder, Predicate<T> isEnd) {

    /** Some stored blocks of a packed segment, and the number of all its blocks. */
    public record Blocks(List<Buffer> blocks, long total) {}

    /** For an adapter, which passes the reply on. */
    public static PeerQuestion<Reply> verbatim(Command.OnTopic command) {
        return new PeerQuestion<>(
                command, reply -> reply, reply -> !(reply instanceof Reply.Batch));
    }

    static PeerQuestion<Long> offsetAt(SegmentId segment, long epochMillis) {
        return new PeerQuestion<>(
                new Command.PlaceIn(segment.topic(), segment.number(), epochMillis),
                reply -> ((Reply.Place) reply).offset(),
                offset -> true);
    }

    static PeerQuestion<KeyPage> readKey(String partition, KeyScan.Request request) {
        var read =
                new RecordCommand.ReadKey(
                        partition, request.fromOffset(), request.bytesMax(), request.key());
        return new PeerQuestion<>(
                request.spansSegments() ? new RecordCommand.History(read) : read,
                KeyPage::of,
                KeyPage::isAtEnd);
    }

    /** Reads another node's run of the key index that has a topic offset. */
    static KeyIndex.RunSource keyRun(
            PeerLinks peers, NodeMetadata node, TopicMetadata topic, long offset) {
        return (number, firstEntry) -> {
            var read = new KeyRunCommand(topic.name(), offset, number, firstEntry);
            return peers.askBriefly(node, new PinnedCommand(topic.id(), 0, read))
                    .thenApply(PeerQuestion::runPartIn);
        };
    }

    private static Optional<KeyIndex.RunPart> runPartIn(Reply reply) {
        return reply instanceof Reply.Batch batch
                ? Optional.of(
                        new KeyIndex.RunPart(
                                batch.nextOffset(),
                                batch.entries().stream().map(Buffer::getBytes).toList()))
                : Optional.empty();
    }

    CompletionStage<T> ask(
            PeerLinks peers, NodeMetadata node, StoredSegment segment, boolean isPatient) {
        var pinned = new PinnedCommand(segment.topic().id(), 0, command);
        return (isPatient ? peers.ask(node, pinned) : peers.askBriefly(node, pinned))
                .thenApply(reply -> decoder.apply(PeerReads.unlessRefused(segment, reply)));
    }

    static PeerQuestion<Optional<SegmentDumps.Dumped>> dump(
            StoredSegment segment, long offset, int bytesMax) {
        var dump =
                new BackupCommand.Dump(segment.topic().name(), segment.number(), offset, bytesMax);
        return new PeerQuestion<>(
                segment.generation() == 0
                        ? dump
                        : new BackupCommand.DumpCompacted(dump, segment.generation()),
                PeerQuestion::dumpedIn,
                Optional::isEmpty);
    }

    private static Optional<SegmentDumps.Dumped> dumpedIn(Reply reply) {
        return reply instanceof Reply.Batch batch
                ? Optional.of(new SegmentDumps.Dumped(batch.entries(), batch.nextOffset()))
                : Optional.empty();
    }

    /** Asks for the blocks of a merged or compacted segment, from one of them on. */
    public static PeerQuestion<Blocks> blocks(StoredSegment segment, long first, boolean hasZstd) {
        int codec = hasZstd ? GenerationCommand.Blocks.ZSTD : GenerationCommand.Blocks.DEFLATE;
        return new PeerQuestion<>(
                new GenerationCommand.Blocks(
                        segment.topic().name(),
                        segment.number(),
                        segment.generation(),
                        first,
                        codec),
                reply -> blocksIn((Reply.Batch) reply),
                blocks -> false);
    }

    private static Blocks blocksIn(Reply.Batch reply) {
        return new Blocks(reply.entries(), reply.nextOffset());
    }

    static PeerQuestion<String> digest(StoredSegment segment, long offset, long count) {
        return new PeerQuestion<>(
                new BackupCommand.Digest(
                        segment.topic().name(),
                        segment.number(),
                        segment.generation(),
                        offset,
                        count),
                reply ->
                        ReportJson.read(
                                        JsonText.parseObject(((Reply.Json) reply).text()),
                                        DigestReply.class)
                                .sha256(),
                digest -> true);
    }
}
