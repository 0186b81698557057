package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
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
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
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
        verbs.withFields(SetAsideRequest.class, this::answer);
    }

    /** Catches up first, so that entries which the cluster has just removed are not handed out. */
    CompletionStage<Reply> answer(SetAsideRequest command, Fields fields) {
        Optional<Long> number = fields.get(KnownFields.SET_ASIDE_COPY);
        return Refusals.caughtUp(metadata)
                .thenCompose(current -> answer(metadata.view(), command, number));
    }

    private CompletionStage<Reply> answer(
            ClusterMetadata view, SetAsideRequest command, Optional<Long> number) {
        String topics = command.topics();
        List<Copy> all = copies.list(view);
        List<Copy> covered =
                all.stream().filter(one -> covers(topics, one.segment().topic().name())).toList();
        if (covered.isEmpty()
                && !topics.equals(LossCommand.ALL)
                && view.topic(ClientRequests.storedName(topics)).isEmpty()) {
            throw new RefusedException(Reply.Err.unknownTopic(topics));
        }
        if (command instanceof SetAsideRequest.ListSetAside list) {
            var rows =
                    covered.stream()
                            .skip(list.skipped())
                            .limit(LISTED_MAX)
                            .map(one -> row(view, one, all))
                            .toList();
            return CompletableFuture.completedStage(
                    ReplyCodecs.report(new SetAsideList(covered.size(), rows)));
        }
        if (command instanceof SetAsideRequest.ReadSetAside read) {
            return read(find(view, topics, read.segment(), read.generation(), number), read);
        }
        var delete = (SetAsideRequest.DeleteSetAside) command;
        return find(view, topics, delete.segment(), delete.generation(), number)
                .map(copy -> copies.discard(copy, view))
                .orElseGet(() -> CompletableFuture.completedStage(null))
                .thenApply(deleted -> Reply.ok());
    }

    private CompletionStage<Reply> read(Optional<Copy> copy, SetAsideRequest.ReadSetAside read) {
        if (copy.isEmpty()) {
            throw new RefusedException(
                    ErrorCode.GONE,
                    "nothing of segment %d of %s is set aside on this node; see 'walrus node set-aside list'"
                            .formatted(read.segment(), read.topics()));
        }
        return copies.read(copy.get(), read.offset())
                .thenApply(page -> batch(read.segment(), page));
    }

    /**
     * A command of an earlier release names no copy. It would export one of several copies twice
     * and then delete them all, so it is served only if there is no choice.
     *
     * @param number that of a moved copy, or 0 for the lost end of the segment
     */
    private Optional<Copy> find(
            ClusterMetadata view,
            String partition,
            int segment,
            long generation,
            Optional<Long> number) {
        String name = ClientRequests.storedName(partition);
        view.topic(name)
                .ifPresent(
                        topic ->
                                copies.examine(
                                        new StoredSegment(
                                                StoredTopic.of(topic), segment, generation),
                                        view));
        List<Copy> found =
                copies.list(view).stream()
                        .filter(one -> one.segment().id().equals(new SegmentId(name, segment)))
                        .filter(one -> one.segment().generation() == generation)
                        .filter(one -> number.isEmpty() || number.get() == one.segment().aside())
                        .toList();
        if (found.size() > 1) {
            throw new RefusedException(
                    ErrorCode.UNSUPPORTED,
                    "this node has set aside %d copies of segment %d of %s, and the request names none of them; use the 'walrus' command of the node's release"
                            .formatted(found.size(), segment, partition));
        }
        return found.stream().findFirst();
    }

    private static boolean covers(String topics, String partition) {
        return topics.equals(LossCommand.ALL)
                || topics.equals(Partition.of(partition).topic())
                || ClientRequests.storedName(topics).equals(partition);
    }

    /** Only its copies show whether a topic that the cluster lacks had several partitions. */
    private static SetAsideList.Copy row(ClusterMetadata view, Copy copy, List<Copy> all) {
        StoredSegment segment = copy.segment();
        Partition partition = Partition.of(segment.topic().name());
        String others = partition.topic() + "@";
        return new SetAsideList.Copy(
                partition.topic(),
                partition.index(),
                view.topic(others + 1).isPresent()
                        || all.stream()
                                .anyMatch(one -> one.segment().topic().name().startsWith(others)),
                view.topic(partition.topic())
                        .filter(topic -> TopicSettings.isCompactionEnabled(topic.settings()))
                        .isPresent(),
                segment.number(),
                segment.generation(),
                copy.from(),
                copy.end(),
                Optional.of(segment.aside()).filter(number -> number > 0));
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
