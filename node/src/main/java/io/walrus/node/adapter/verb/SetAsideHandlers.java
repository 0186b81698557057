package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.SetAsideCopies;
import io.walrus.node.storage.SetAsideCopies.Copy;
import io.walrus.node.storage.SetAsideReader;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.SetAsideRequest;
import io.walrus.report.SetAsideList;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Lists, reads and deletes the entries that this node has set aside. Any thread; nothing blocks.
 */
public final class SetAsideHandlers implements VerbTable.Feature {
    private static final int LISTED_MAX = 1_000;

    private final MetadataService metadata;
    private final SetAsideCopies copies;

    public SetAsideHandlers(MetadataService metadata, SetAsideCopies copies) {
        this.metadata = metadata;
        this.copies = copies;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.unrouted(SetAsideRequest.class, (it, isPeer) -> answer(it));
    }

    /** Catches up first, so that entries which the cluster has just removed are not handed out. */
    CompletionStage<Reply> answer(SetAsideRequest command) {
        return Refusals.caughtUp(metadata).thenCompose(current -> answer(metadata.view(), command));
    }

    private CompletionStage<Reply> answer(ClusterMetadata view, SetAsideRequest command) {
        String topics = command.topics();
        if (!topics.equals(LossCommand.ALL)
                && view.topic(ClientRequests.storedName(topics)).isEmpty()) {
            throw new RefusedException(Reply.Err.unknownTopic(topics));
        }
        if (command instanceof SetAsideRequest.ListSetAside list) {
            return CompletableFuture.completedStage(list(view, topics, list.skipped()));
        }
        return command instanceof SetAsideRequest.ReadSetAside read
                ? read(view, read)
                : delete(view, (SetAsideRequest.DeleteSetAside) command);
    }

    private Reply list(ClusterMetadata view, String topics, int skipped) {
        List<Copy> all =
                copies.list(view).stream()
                        .filter(one -> covers(topics, one.segment().topic().name()))
                        .toList();
        var rows = all.stream().skip(skipped).limit(LISTED_MAX).map(one -> row(view, one)).toList();
        return ReplyCodecs.report(new SetAsideList(all.size(), rows));
    }

    private CompletionStage<Reply> read(ClusterMetadata view, SetAsideRequest.ReadSetAside read) {
        Optional<Copy> copy = find(view, read.topics(), read.segment(), read.generation());
        if (copy.isEmpty()) {
            throw new RefusedException(
                    ErrorCode.GONE,
                    "nothing of segment %d of %s is set aside on this node; see 'walrus node set-aside list'"
                            .formatted(read.segment(), read.topics()));
        }
        return copies.read(copy.get(), read.offset())
                .thenApply(page -> batch(read.segment(), page));
    }

    private CompletionStage<Reply> delete(
            ClusterMetadata view, SetAsideRequest.DeleteSetAside delete) {
        return find(view, delete.topics(), delete.segment(), delete.generation())
                .map(copy -> copies.discard(copy, view))
                .orElseGet(() -> CompletableFuture.completedStage(null))
                .thenApply(deleted -> Reply.ok());
    }

    private Optional<Copy> find(
            ClusterMetadata view, String partition, int number, long generation) {
        return view.topic(ClientRequests.storedName(partition))
                .map(topic -> new StoredSegment(StoredTopic.of(topic), number, generation))
                .flatMap(segment -> copies.examine(segment, view));
    }

    private static boolean covers(String topics, String partition) {
        return topics.equals(LossCommand.ALL)
                || topics.equals(Partition.of(partition).topic())
                || ClientRequests.storedName(topics).equals(partition);
    }

    private static SetAsideList.Copy row(ClusterMetadata view, Copy copy) {
        TopicMetadata topic = copy.segment().topic().knownIn(view).orElseThrow();
        return new SetAsideList.Copy(
                topic.topicName(),
                topic.partition(),
                view.topic(topic.topicName() + "@1").isPresent(),
                TopicSettings.isCompactionEnabled(topic.settings()),
                copy.segment().number(),
                copy.segment().generation(),
                copy.from(),
                copy.end());
    }

    private static Reply batch(int segment, SetAsideReader.Page page) {
        var entries = new ArrayList<Buffer>();
        entries.add(Buffer.buffer().appendLong(page.damaged()));
        for (SetAsideReader.Found found : page.entries()) {
            entries.add(
                    Buffer.buffer()
                            .appendLong(found.offset())
                            .appendByte((byte) (found.isUndecided() ? 1 : 0))
                            .appendBuffer(found.stored().encode()));
        }
        return new Reply.Batch(segment, page.next(), entries);
    }
}
