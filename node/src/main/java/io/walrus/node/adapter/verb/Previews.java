package io.walrus.node.adapter.verb;

import io.walrus.client.OffsetRange;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.SetReads;
import io.walrus.metadata.MetadataCommand.SetReplicas;
import io.walrus.metadata.MetadataCommand.SetRetention;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.routed.TrimLimits;
import io.walrus.node.operation.topic.EndedGuarantee;
import io.walrus.node.operation.topic.SettingsChange;
import io.walrus.node.routing.PeerCall;
import io.walrus.node.routing.ReplyCodec;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.routing.Router;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.segment.retention.RetentionPlan;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.Scheduler;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PreviewCommand;
import io.walrus.protocol.ReadableEntries;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.report.Consequences;
import io.walrus.report.Consequences.Counts;
import io.walrus.report.GroupReport;
import io.walrus.report.PartitionStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Answers PREVIEW. It applies the real metadata commands to a copy of the metadata, and has
 * retention and compaction plan for the result. Any thread may call; nothing blocks.
 */
public final class Previews implements VerbTable.Feature {

    /** Settings can change while a leader is down, so the warnings must not wait for its counts. */
    private static final long COUNT_MILLIS_MAX = 5_000;

    private final MetadataService metadata;
    private final Router router;
    private final DataPlane plane;
    private final TrimLimits trims;
    private final BiFunction<ClusterMetadata, TopicMetadata, CompletionStage<Long>> compactable;
    private final Scheduler scheduler;

    /**
     * @param compactable counts the entries that compaction would examine in a partition
     */
    public Previews(
            MetadataService metadata,
            Router router,
            DataPlane plane,
            TrimLimits trims,
            BiFunction<ClusterMetadata, TopicMetadata, CompletionStage<Long>> compactable,
            Scheduler scheduler) {
        this.metadata = metadata;
        this.router = router;
        this.plane = plane;
        this.trims = trims;
        this.compactable = compactable;
        this.scheduler = scheduler;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.onAnyNode(PreviewCommand.class, ReplyCodec.of(Consequences.class), this::answer);
    }

    CompletionStage<Consequences> answer(TopicMetadata topic, PreviewCommand preview) {
        if (topic.isInternal()) {
            return Refusals.failed(ErrorCode.BAD_TOPIC, topic.kind().whyReserved());
        }
        return Refusals.caughtUp(metadata)
                .thenCompose(current -> of(StoredTopic.of(topic), preview.changes()));
    }

    private CompletionStage<Consequences> of(StoredTopic stored, List<Command> changes) {
        ClusterMetadata view = metadata.view();
        TopicMetadata topic = stored.knownIn(view).orElse(null);
        if (topic == null) {
            return Refusals.failed(Reply.Err.unknownTopic(stored.name()));
        }
        if (changes.get(0) instanceof RecordCommand.Trim trim) {
            return trims.upTo(stored, trim.topicOffset())
                    .thenCompose(open -> ofTrim(view, topic, trim.topicOffset(), open));
        }
        if (changes.get(0) instanceof GroupCommand.Set set) {
            return plane.group(stored, set.group())
                    .thenApply(status -> ofGroup(view, topic, status, set));
        }
        if (changes.get(0) instanceof GroupCommand.Move move) {
            return ofMove(view, topic, move);
        }
        try {
            return ofSettings(view, topic, changes);
        } catch (IllegalArgumentException invalid) {
            return Refusals.failed(ErrorCode.BAD_REQUEST, String.valueOf(invalid.getMessage()));
        }
    }

    private CompletionStage<Consequences> ofTrim(
            ClusterMetadata view,
            TopicMetadata partition,
            long asked,
            Optional<PartitionStatus.Open> open) {
        long offset = open.map(PartitionStatus.Open::offset).orElse(asked);
        OptionalLong transaction =
                open.stream().mapToLong(PartitionStatus.Open::transaction).findFirst();
        return plane.offsets(StoredTopic.of(partition))
                .thenCompose(range -> countTrim(view, partition, range, offset))
                .thenApply(
                        it ->
                                new Consequences(
                                        it.changes(),
                                        it.retention(),
                                        it.hasOwnRule(),
                                        it.ended(),
                                        it.counts(),
                                        OptionalLong.of(offset),
                                        transaction));
    }

    private CompletionStage<Consequences> countTrim(
            ClusterMetadata view, TopicMetadata partition, OffsetRange range, long offset) {
        long start = Math.max(offset, range.start());
        ReadableEntries entries = TopicOffsets.readable(partition, unsealed -> 0);
        long kept = entries.withOffsets(start, range.end()).count();
        List<EndedGuarantee> ended = EndedGuarantee.ofTrim(view, partition, offset);
        return plane.lag(partition, entries.withOffsets(range.start(), start), range.start())
                .thenApply(removed -> new Counts(0, removed, 0, kept, 0, 0, true))
                .thenApply(counts -> result(view, partition, start > range.start(), ended, counts));
    }

    private CompletionStage<Consequences> ofMove(
            ClusterMetadata view, TopicMetadata partition, GroupCommand.Move move) {
        StoredTopic stored = StoredTopic.of(partition);
        return plane.group(stored, move.group())
                .thenCompose(group -> offsetOf(partition, group.segment(), group.offset()))
                .thenCombine(
                        offsetOf(partition, move.segment(), move.offset()),
                        (from, to) ->
                                plane.offsets(stored)
                                        .thenCompose(
                                                range -> countMove(partition, range, from, to)))
                .thenCompose(counted -> counted)
                .thenApply(
                        counts ->
                                result(
                                        view,
                                        partition,
                                        true,
                                        EndedGuarantee.ofMove(
                                                move.topic(), move.group(), counts.entries()),
                                        counts));
    }

    private CompletionStage<Counts> countMove(
            TopicMetadata partition, OffsetRange range, long from, long to) {
        ReadableEntries entries =
                TopicOffsets.readable(partition, unsealed -> 0)
                        .withOffsets(range.start(), range.end());
        return plane.lag(
                        partition,
                        entries.withOffsets(range.start(), Math.max(range.start(), to)),
                        from)
                .thenCombine(
                        plane.lag(partition, entries, to),
                        (skipped, kept) -> new Counts(0, skipped, 0, kept, 0, 0, true));
    }

    /** A group that is before the oldest entry continues there. */
    private CompletionStage<Long> offsetOf(TopicMetadata partition, int segment, long offset) {
        var place = new CursorPosition(segment, offset);
        return place.compareTo(partition.beginning()) <= 0
                ? CompletableFuture.completedStage(partition.startOffset())
                : plane.offsetOf(StoredTopic.of(partition), place);
    }

    private static Consequences ofGroup(
            ClusterMetadata view,
            TopicMetadata partition,
            GroupReport group,
            GroupCommand.Set set) {
        List<EndedGuarantee> ended =
                EndedGuarantee.ofGroup(
                        set.topic(),
                        set.group(),
                        group.maxDeliveries(),
                        set.maxDeliveries(),
                        group.deadLetterTopic(),
                        set.deadLetters());
        return result(
                view,
                partition,
                !ended.isEmpty() || group.maxDeliveries() != set.maxDeliveries(),
                ended,
                new Counts(
                        0,
                        0,
                        0,
                        group.waiting()
                                + group.taken()
                                + group.overdue()
                                + group.delayed()
                                + group.deadLetters(),
                        0,
                        0,
                        true));
    }

    private CompletionStage<Consequences> ofSettings(
            ClusterMetadata before, TopicMetadata topic, List<Command> changes) {
        ClusterMetadata after = resultOf(before, topic.name(), changes);
        TopicMetadata changed = after.topic(topic.name()).orElseThrow();
        var ended = new ArrayList<>(EndedGuarantee.between(before, after, topic.name()));
        boolean setsRule = false;
        for (Command change : changes) {
            setsRule |=
                    change instanceof Command.Keep
                            || (change instanceof Command.KeepAll && after.limitsApplyTo(changed));
            if (change instanceof RecordCommand.Partitions parts) {
                ended.addAll(EndedGuarantee.ofPartitions(changed, parts.count()));
            }
        }
        boolean differs =
                !ended.isEmpty()
                        || !changed.equals(topic)
                        || !after.retentionOf(changed).equals(before.retentionOf(topic))
                        || after.replicasOf(changed) != before.replicasOf(topic);
        RetentionRule rule = after.retentionOf(changed);
        boolean removesRead = setsRule && RetentionPlan.removesWhatIsRead(changed, rule);
        boolean removes = removesRead || (setsRule && rule.isLimited());
        boolean compacts =
                TopicSettings.isCompactionEnabled(changed.settings())
                        && (setsRule || !changed.settings().equals(topic.settings()));
        CompletionStage<Counts> counted;
        if (removesRead && !RetentionPlan.removesWhatIsRead(topic, rule)) {
            // The leaders plan with the current settings, under which this rule removes nothing.
            counted = CompletableFuture.completedStage(Counts.UNKNOWN);
        } else if (removes || compacts || !ended.isEmpty()) {
            counted =
                    countAll(
                            after.partitionsOf(topic.name()),
                            one ->
                                    count(
                                            after,
                                            one,
                                            removes ? rule : RetentionRule.EVERYTHING,
                                            compacts));
        } else {
            counted = CompletableFuture.completedStage(Counts.NONE);
        }
        return counted.thenApply(counts -> result(after, changed, differs, ended, counts));
    }

    private static ClusterMetadata resultOf(
            ClusterMetadata before, String topic, List<Command> changes) {
        ClusterMetadata view = before;
        for (Command change : changes) {
            view =
                    SettingsChange.resultOf(
                            view, commandsOf(view, view.topic(topic).orElseThrow(), change));
        }
        return view;
    }

    private static List<MetadataCommand> commandsOf(
            ClusterMetadata view, TopicMetadata topic, Command change) {
        return switch (change) {
            case Command.Keep keep ->
                    SettingsChange.keeping(view, topic, keep.rule().map(RetentionHandlers::rule));
            case ConfigCommand config -> SettingsChange.editing(view, topic, config.settings());
            case Command.KeepAll keep ->
                    List.of(
                            new SetRetention(
                                    "", 0, Optional.of(RetentionHandlers.rule(keep.rule()))));
            case Command.Replicas set ->
                    List.of(new SetReplicas(topic.name(), topic.id(), set.replicas()));
            case Command.Factor set -> List.of(new SetReplicas("", 0, set.replicas()));
            case Command.Reads reads ->
                    List.of(new SetReads(topic.name(), topic.id(), ReadRule.of(reads.rule())));
            // New partitions are empty, and change nothing in the existing ones.
            default -> List.of();
        };
    }

    private CompletionStage<Counts> countAll(
            List<TopicMetadata> partitions,
            Function<TopicMetadata, CompletionStage<Counts>> count) {
        long deadlineNanos = scheduler.nanoTime() + TimeUnit.MILLISECONDS.toNanos(COUNT_MILLIS_MAX);
        return new ConcurrencyLimit(WholeTopics.IN_FLIGHT_MAX)
                .each(partitions, partition -> until(deadlineNanos, () -> count.apply(partition)))
                .thenApply(all -> all.stream().reduce(Counts.NONE, Counts::plus));
    }

    private CompletionStage<Counts> until(
            long deadlineNanos, Supplier<CompletionStage<Counts>> count) {
        long leftMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - scheduler.nanoTime());
        return leftMillis <= 0
                ? CompletableFuture.completedStage(Counts.UNKNOWN)
                : scheduler
                        .within(leftMillis, count.get(), TimeoutException::new)
                        .exceptionally(failure -> Counts.UNKNOWN);
    }

    /** The leader plans for retention, and leaders of earlier releases answer EXCESS too. */
    private CompletionStage<Counts> count(
            ClusterMetadata after, TopicMetadata partition, RetentionRule rule, boolean compacts) {
        CompletionStage<Long> examined =
                compacts
                        ? compactable.apply(after, partition)
                        : CompletableFuture.completedStage(0L);
        var question = new Command.Excess(partition.name(), Optional.of(retention(rule)));
        return router.call(StoredTopic.of(partition), new PeerCall<>(question, ReplyCodecs.EXCESS))
                .thenCompose(excess -> examined.thenApply(entries -> Counts.of(excess, entries)));
    }

    private static Consequences result(
            ClusterMetadata view,
            TopicMetadata topic,
            boolean changes,
            List<EndedGuarantee> ended,
            Counts counts) {
        return new Consequences(
                changes,
                retention(view.retentionOf(topic)).word(),
                !view.limitsApplyTo(topic),
                ended.stream().map(EndedGuarantee::report).toList(),
                counts);
    }

    private static Retention retention(RetentionRule rule) {
        return new Retention(rule.ageMillis(), rule.bytes(), rule.entries(), rule.unread());
    }
}
