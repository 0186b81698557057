package io.walrus.node.adapter.verb;

import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.backup.BackupPauses;
import io.walrus.node.operation.backup.BackupReads;
import io.walrus.node.operation.backup.Restores;
import io.walrus.node.plane.ReplyCodecs;
import io.walrus.node.routing.Call;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Reply;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Routes the requests of a backup to a node that can answer them. */
public final class BackupHandlers implements VerbTable.Feature {

    private final MetadataService metadata;
    private final BackupReads backups;
    private final BackupPauses pauses;
    private final Restores restores;

    public BackupHandlers(
            MetadataService metadata, BackupReads backups, BackupPauses pauses, Restores restores) {
        this.metadata = metadata;
        this.backups = backups;
        this.pauses = pauses;
        this.restores = restores;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.unrouted(
                BackupCommand.Catalog.class, (it, isPeer) -> BackupReads.catalog(metadata, it));
        verbs.onLeader(
                BackupCommand.Snapshot.class,
                ReplyCodecs.VERBATIM,
                (topic, it) -> backups.snapshot(StoredTopic.of(topic), false));
        verbs.onLeader(
                BackupCommand.SnapshotExtended.class,
                ReplyCodecs.VERBATIM,
                (topic, it) -> backups.snapshot(StoredTopic.of(topic), true));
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
        verbs.unrouted(BackupCommand.Restore.class, restores::step);
        verbs.unrouted(BackupCommand.Load.class, restores::load);
        verbs.unrouted(BackupCommand.LoadCompacted.class, restores::load);
    }

    void pause(TopicMetadata topic, BackupCommand.Pause pause, Call<Reply> call) {
        pauseOwned(
                topic,
                new BackupCommand.OwnedPause(pause, BackupCommand.OwnedPause.ANONYMOUS),
                call);
    }

    void pauseOwned(TopicMetadata topic, BackupCommand.OwnedPause pause, Call<Reply> call) {
        call.completeWith(pauses.pause(StoredTopic.of(topic), pause, call.isForwarded()));
    }

    void dump(TopicMetadata topic, BackupCommand.Dump dump, Call<Reply> call) {
        inGeneration(
                call,
                topic,
                dump.segment(),
                0,
                segment -> backups.dump(segment, dump, dump, call.isForwarded()));
    }

    void dumpCompacted(TopicMetadata topic, BackupCommand.DumpCompacted sent, Call<Reply> call) {
        inGeneration(
                call,
                topic,
                sent.dump().segment(),
                sent.generation(),
                segment -> backups.dump(segment, sent.dump(), sent, call.isForwarded()));
    }

    void digest(TopicMetadata topic, BackupCommand.Digest range, Call<Reply> call) {
        inGeneration(
                call,
                topic,
                range.segment(),
                range.generation(),
                segment -> backups.digest(segment, range, call.isForwarded()));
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
}
