package io.walrus.node.adapter.verb;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.backup.BackupPauses;
import io.walrus.node.operation.backup.BackupReads;
import io.walrus.node.routing.RequestForwarder;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Routes the requests of a backup to a node that can answer them. */
final class BackupHandlers {

    private final RequestForwarder forwarder;
    private final BackupReads backups;
    private final BackupPauses pauses;

    BackupHandlers(RequestForwarder forwarder, BackupReads backups, BackupPauses pauses) {
        this.forwarder = forwarder;
        this.backups = backups;
        this.pauses = pauses;
    }

    void snapshot(TopicMetadata topic, Command.OnTopic snapshot, RoutedRequest request) {
        boolean isExtended = snapshot instanceof BackupCommand.SnapshotExtended;
        forwarder.toLeader(
                request,
                topic,
                () -> answer(request, backups.snapshot(StoredTopic.of(topic), isExtended)));
    }

    void pause(TopicMetadata topic, BackupCommand.Pause pause, RoutedRequest request) {
        pauseOwned(
                topic,
                new BackupCommand.OwnedPause(pause, BackupCommand.OwnedPause.ANONYMOUS),
                request);
    }

    void pauseOwned(TopicMetadata topic, BackupCommand.OwnedPause pause, RoutedRequest request) {
        answer(request, pauses.pause(StoredTopic.of(topic), pause, request.isForwarded()));
    }

    void dump(TopicMetadata topic, BackupCommand.Dump dump, RoutedRequest request) {
        inGeneration(
                request,
                topic,
                dump.segment(),
                0,
                segment -> backups.dump(segment, dump, dump, request.isForwarded()));
    }

    void dumpCompacted(
            TopicMetadata topic, BackupCommand.DumpCompacted sent, RoutedRequest request) {
        inGeneration(
                request,
                topic,
                sent.dump().segment(),
                sent.generation(),
                segment -> backups.dump(segment, sent.dump(), sent, request.isForwarded()));
    }

    void digest(TopicMetadata topic, BackupCommand.Digest range, RoutedRequest request) {
        inGeneration(
                request,
                topic,
                range.segment(),
                range.generation(),
                segment -> backups.digest(segment, range, request.isForwarded()));
    }

    /** A segment that compaction has merged is neither removed nor unknown, but it is gone too. */
    private void inGeneration(
            RoutedRequest request,
            TopicMetadata topic,
            int number,
            long generation,
            Function<StoredSegment, CompletionStage<Reply>> reply) {
        StoredSegment segment = StoredTopic.of(topic).segment(number).withGeneration(generation);
        if (generation == 0 && topic.compaction().isEmpty()) {
            forwarder.inSegment(request, topic, number, known -> reply.apply(segment));
        } else {
            answer(request, reply.apply(segment));
        }
    }

    private void answer(RoutedRequest request, CompletionStage<Reply> reply) {
        forwarder.answer(request, reply, Function.identity());
    }
}
