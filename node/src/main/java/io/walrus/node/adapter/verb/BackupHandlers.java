package io.walrus.node.adapter.verb;

import io.walrus.internal.backup.DigestReply;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.backup.BackupPauses;
import io.walrus.node.operation.backup.BackupReads;
import io.walrus.node.operation.backup.Restores;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.segment.read.SegmentDumps;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Routes the requests of a backup to a node that can answer them. */
public final class BackupHandlers implements VerbTable.Feature {

    /** A command only compares two replies, and never reads the mark. */
    private record PauseReply(Optional<List<Long>> mark) {}

    private final BackupReads backups;
    private final SegmentDumps dumps;
    private final BackupPauses pauses;
    private final Restores restores;

    public BackupHandlers(
            BackupReads backups, SegmentDumps dumps, BackupPauses pauses, Restores restores) {

        this.backups = backups;
        this.dumps = dumps;
        this.pauses = pauses;
        this.restores = restores;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.unrouted(
                BackupCommand.Catalog.class, (it, isPeer) -> json(backups.catalog(it.afterId())));
        verbs.onLeader(
                BackupCommand.Snapshot.class,
                ReplyCodecs.VERBATIM,
                (topic, it) -> json(backups.snapshot(StoredTopic.of(topic), false)));
        verbs.onLeader(
                BackupCommand.SnapshotExtended.class,
                ReplyCodecs.VERBATIM,
                (topic, it) -> json(backups.snapshot(StoredTopic.of(topic), true)));
        verbs.routed(BackupCommand.Pause.class, this::pause);
        verbs.routed(BackupCommand.OwnedPause.class, this::pauseOwned);
        verbs.reads(
                BackupCommand.Dump.class,
                this::dump,
                BackupCommand.Dump::maxBytes,
                BackupHandlers::limited);
        verbs.reads(
                BackupCommand.DumpCompacted.class,
                this::dumpCompacted,
                it -> it.dump().maxBytes(),
                (it, bytes) ->
                        new BackupCommand.DumpCompacted(
                                limited(it.dump(), bytes), it.generation()));
        verbs.readsOne(BackupCommand.Digest.class, this::digest);
        verbs.unrouted(
                BackupCommand.Restore.class,
                (it, isPeer) -> restores.step(it.step(), isPeer).thenApply(done -> Reply.ok()));
        verbs.unrouted(BackupCommand.Load.class, (it, isPeer) -> load(it, 0, false, isPeer));
        verbs.unrouted(
                BackupCommand.LoadCompacted.class,
                (it, isPeer) -> load(it.load(), it.generation(), true, isPeer));
        verbs.unrouted(
                BackupCommand.LoadPacked.class,
                (it, isPeer) -> load(it.load(), it.generation(), it.compresses(), isPeer));
    }

    void pause(TopicMetadata topic, BackupCommand.Pause pause, Call<Reply> call) {
        pauseOwned(
                topic,
                new BackupCommand.OwnedPause(pause, BackupCommand.OwnedPause.ANONYMOUS),
                call);
    }

    void pauseOwned(TopicMetadata topic, BackupCommand.OwnedPause pause, Call<Reply> call) {
        var paused =
                pauses.pause(
                        StoredTopic.of(topic),
                        pause.owner(),
                        pause.pause().millis(),
                        call.isForwarded());
        call.completeWith(json(paused.thenApply(PauseReply::new)));
    }

    void dump(TopicMetadata topic, BackupCommand.Dump dump, Call<Reply> call) {
        inGeneration(call, topic, dump.segment(), 0, segment -> read(segment, dump, call));
    }

    void dumpCompacted(TopicMetadata topic, BackupCommand.DumpCompacted sent, Call<Reply> call) {
        inGeneration(
                call,
                topic,
                sent.dump().segment(),
                sent.generation(),
                segment -> read(segment, sent.dump(), call));
    }

    void digest(TopicMetadata topic, BackupCommand.Digest range, Call<Reply> call) {
        inGeneration(
                call,
                topic,
                range.segment(),
                range.generation(),
                segment -> json(hash(segment, range, call)));
    }

    /** A segment that compaction has merged is neither removed nor unknown, but it is gone too. */
    private void inGeneration(
            Call<Reply> call,
            TopicMetadata topic,
            int number,
            long generation,
            Function<StoredSegment, CompletionStage<Reply>> reply) {
        StoredSegment segment = StoredTopic.of(topic).segment(number).withGeneration(generation);
        if (generation == 0 && topic.compaction().isEmpty()) {
            call.inSegment(topic, number, known -> reply.apply(segment));
        } else {
            call.completeWith(reply.apply(segment));
        }
    }

    private static BackupCommand.Dump limited(BackupCommand.Dump dump, int bytes) {
        return new BackupCommand.Dump(dump.topic(), dump.segment(), dump.offset(), bytes);
    }

    private CompletionStage<Reply> read(
            StoredSegment segment, BackupCommand.Dump dump, Call<?> call) {
        Function<SegmentDumps.Dumped, Reply> encoder =
                some -> new Reply.Batch(segment.number(), some.nextOffset(), some.entries());
        return dumps.dump(segment, dump.offset(), dump.maxBytes(), call.isForwarded())
                .thenApply(dumped -> dumped.map(encoder).orElse(Reply.empty()));
    }

    private CompletionStage<DigestReply> hash(
            StoredSegment segment, BackupCommand.Digest range, Call<?> call) {
        return dumps.digest(
                        segment,
                        range.offset(),
                        range.count(),
                        call.isForwarded(),
                        call.requester())
                .thenApply(DigestReply::new);
    }

    private CompletionStage<Reply> load(
            BackupCommand.Load load, long generation, boolean compresses, boolean isPeer) {
        var piece =
                new Restores.Piece(
                        load.partition(),
                        load.topicId(),
                        load.replicas(),
                        load.segment(),
                        generation,
                        compresses,
                        load.total(),
                        load.offset(),
                        load.entries());
        return json(restores.load(piece, isPeer));
    }

    private static CompletionStage<Reply> json(CompletionStage<? extends Record> value) {
        return value.thenApply(ReplyCodecs::report);
    }
}
