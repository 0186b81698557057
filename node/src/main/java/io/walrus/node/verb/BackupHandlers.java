package io.walrus.node.verb;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.backup.BackupReads;
import io.walrus.node.routing.RequestForwarder;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.storage.StoredTopic;
import io.walrus.protocol.BackupCommand;

/** Routes SNAPSHOT, DUMP and DIGEST to a node that can answer them. */
final class BackupHandlers {

    private final RequestForwarder forwarder;
    private final BackupReads backups;

    BackupHandlers(RequestForwarder forwarder, BackupReads backups) {
        this.forwarder = forwarder;
        this.backups = backups;
    }

    void snapshot(TopicMetadata topic, BackupCommand.Snapshot snapshot, RoutedRequest request) {
        forwarder.toLeader(
                request,
                topic,
                () ->
                        forwarder.answer(
                                request, backups.snapshot(StoredTopic.of(topic)), reply -> reply));
    }

    void dump(TopicMetadata topic, BackupCommand.Dump dump, RoutedRequest request) {
        forwarder.inSegment(
                request,
                topic,
                dump.segment(),
                segment -> backups.dump(segment, dump, request.isForwarded()));
    }

    void digest(TopicMetadata topic, BackupCommand.Digest range, RoutedRequest request) {
        forwarder.inSegment(
                request,
                topic,
                range.segment(),
                segment -> backups.digest(segment, range, request.isForwarded()));
    }
}
