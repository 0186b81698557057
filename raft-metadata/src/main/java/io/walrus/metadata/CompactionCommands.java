package io.walrus.metadata;

import static io.walrus.metadata.Commands.wrongState;

import io.walrus.metadata.ClusterMetadata.Transition;
import io.walrus.metadata.CompactionCommand.BeginCompaction;
import io.walrus.metadata.CompactionCommand.BeginRenumbering;
import io.walrus.metadata.CompactionCommand.EndCompaction;
import io.walrus.metadata.CompactionCommand.Input;
import io.walrus.metadata.CompactionCommand.PublishCompacted;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.stream.LongStream;

/** The rules of each {@link CompactionCommand}. */
final class CompactionCommands {
    private CompactionCommands() {}

    static Transition apply(ClusterMetadata state, CompactionCommand command) {
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        CompactionState passes = topic.compaction().orElse(CompactionState.NONE);
        if (command instanceof EndCompaction end) {
            return end(state, topic, passes, end);
        }
        if (topic.isInternal()
                || !(TopicSettings.isCompactionEnabled(topic.settings())
                        || isPartOfMerge(state, command)
                        || isRepair(state, topic, command))) {
            return wrongState(state, "a topic with compaction", topic.name());
        }
        if (command instanceof BeginRenumbering) {
            return passes.isRunning() && passes.generation() == command.generation()
                    ? Commands.changed(state.withTopic(topic.withCompaction(passes.renumbering())))
                    : otherPass(state, command.generation(), passes);
        }
        return command instanceof BeginCompaction
                ? begin(state, topic, passes, command.generation())
                : publish(state, topic, passes, (PublishCompacted) command, Optional.empty());
    }

    /** The old segments of any topic may be merged. */
    private static boolean isPartOfMerge(ClusterMetadata state, CompactionCommand command) {
        return command instanceof PublishCompacted publish
                ? publish.compacted().isMergeOnly()
                : command instanceof BeginCompaction
                        && state.featureLevel() >= FeatureLevel.SAFEGUARDS;
    }

    /** A merged or compacted segment of any topic may be rewritten without its trimmed records. */
    private static boolean isRepair(
            ClusterMetadata state, TopicMetadata topic, CompactionCommand command) {
        if (state.featureLevel() < FeatureLevel.OWNERSHIP
                || !(command instanceof PublishCompacted publish)
                || publish.inputs().size() > 1) {
            return false;
        }
        SegmentMetadata input = topic.segment(publish.inputs().get(0).number()).orElse(null);
        if (input == null || input.generation() == 0) {
            return false;
        }
        Compacted output = publish.compacted();
        long trimmed = Math.max(0, topic.startOffset() - input.baseOffset().orElseThrow());
        return output.isMergeOnly() == input.isMergeOnly()
                && output.parts().equals(input.parts())
                && output.records() >= input.records() - trimmed;
    }

    private static Transition begin(
            ClusterMetadata state, TopicMetadata topic, CompactionState passes, long generation) {
        if (generation != passes.generation() + 1) {
            return otherPass(state, generation - 1, passes);
        }
        var begun =
                new CompactionState(
                        generation,
                        true,
                        passes.cleanedOffset(),
                        passes.marks(),
                        false,
                        Identities.ofPass(state));
        return Commands.changed(state.withTopic(topic.withCompaction(begun)));
    }

    /** Inputs with objects need the manifest that lists them. */
    static Transition publish(
            ClusterMetadata state,
            TopicMetadata topic,
            CompactionState passes,
            PublishCompacted command,
            Optional<RemoteCopy> manifest) {
        int number = command.inputs().get(0).number();
        if (topic.segment(number)
                .flatMap(SegmentMetadata::compacted)
                .equals(Optional.of(command.compacted()))) {
            return Commands.unchanged(state);
        }
        if (!passes.isRunning() || passes.generation() != command.generation()) {
            return otherPass(state, command.generation(), passes);
        }
        List<SegmentMetadata> inputs = runOf(topic, number, command.inputs().size());
        Optional<Transition> refusal =
                checkInputs(state, inputs, command, manifest.isPresent())
                        .or(() -> checkOutput(state, inputs, command.compacted()))
                        .or(
                                () ->
                                        isRepair(state, topic, command)
                                                ? Optional.empty()
                                                : checkMerge(
                                                        state, topic, inputs, command.compacted()))
                        .or(() -> checkHolders(state, topic, command.holders()));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        boolean mayDropTombstones =
                !command.compacted().isMergeOnly()
                        && inputs.stream()
                                .filter(
                                        input ->
                                                input.baseOffset().orElseThrow()
                                                        < passes.cleanedOffset())
                                .anyMatch(CompactionCommands::mayHaveTombstones);
        var segments = new ArrayList<SegmentMetadata>();
        for (SegmentMetadata segment : topic.segments()) {
            if (segment.number() < number) {
                segments.add(mayDropTombstones ? outdated(segment, passes) : segment);
            } else if (segment.number() == number) {
                SegmentMetadata output =
                        merged(inputs, command.holders(), command.size())
                                .withCompacted(command.compacted())
                                .withIdentity(passes.identity());
                segments.add(manifest.map(output::withRemote).orElse(output));
            } else if (segment.number() > inputs.get(inputs.size() - 1).number()) {
                segments.add(segment);
            }
        }
        return Commands.changed(state.withTopic(topic.withCompactedSegments(segments)));
    }

    /** Returns up to this many neighbours that may be replaced, from a number on. */
    static List<SegmentMetadata> runOf(TopicMetadata topic, int number, int count) {
        return topic.segments().stream()
                // The next segment takes its number and its epoch from the last one.
                .limit(topic.segments().size() - 1)
                .dropWhile(segment -> segment.number() < number)
                .limit(count)
                .toList();
    }

    private static Optional<Transition> checkInputs(
            ClusterMetadata state,
            List<SegmentMetadata> inputs,
            PublishCompacted command,
            boolean hasManifest) {
        List<Input> found =
                inputs.stream()
                        .filter(input -> input.endOffset().isPresent() && !input.isGivenUp())
                        .filter(input -> input.generation() < command.generation())
                        .filter(input -> hasManifest || input.remote().isEmpty())
                        .map(Input::of)
                        .toList();
        return found.equals(command.inputs())
                ? Optional.empty()
                : Commands.refusal(state, RefusalCode.WRONG_STATE, command.inputs(), found);
    }

    private static Optional<Transition> checkOutput(
            ClusterMetadata state, List<SegmentMetadata> inputs, Compacted output) {
        List<Compacted.Part> all = Compacted.allPartsOf(inputs);
        long records = inputs.stream().mapToLong(SegmentMetadata::records).sum();
        boolean keepsPlaces =
                output.parts().get(0).equals(all.get(0))
                        && new HashSet<>(all).containsAll(output.parts());
        return keepsPlaces && output.records() <= records
                ? Optional.empty()
                : Commands.refusal(
                        state,
                        RefusalCode.WRONG_COUNT,
                        "at most " + records + " records, in the parts of the inputs",
                        output.records() + " records in " + output.parts().size());
    }

    /** A merge may drop only markers and aborted records. */
    static Optional<Transition> checkMerge(
            ClusterMetadata state,
            TopicMetadata topic,
            List<SegmentMetadata> inputs,
            Compacted output) {
        if (!output.isMergeOnly()) {
            return Optional.empty();
        }
        long records =
                inputs.stream()
                        .filter(input -> input.generation() > 0 || topic.transactions().isEmpty())
                        .mapToLong(SegmentMetadata::records)
                        .sum();
        boolean keepsAll =
                output.records() >= records
                        && inputs.stream().noneMatch(SegmentMetadata::isCleaned)
                        && output.parts().equals(Compacted.allPartsOf(inputs));
        return keepsAll
                ? Optional.empty()
                : Commands.refusal(
                        state,
                        RefusalCode.WRONG_COUNT,
                        "at least " + records + " records, in all parts of uncompacted inputs",
                        output.records() + " records in " + output.parts().size());
    }

    private static Optional<Transition> checkHolders(
            ClusterMetadata state, TopicMetadata topic, List<Replica> holders) {
        int majority = state.replicasOf(topic) / 2 + 1;
        long members = holders.stream().distinct().filter(holder -> holder.isIn(state)).count();
        return members == holders.size() && members >= majority
                ? Optional.empty()
                : Commands.refusal(
                        state,
                        RefusalCode.INVALID_REPLICAS,
                        "at least " + majority + " different stores, all of members",
                        holders);
    }

    /**
     * The first input gives its epoch, so that a Kafka consumer that has seen a later one finds no
     * truncation.
     */
    static SegmentMetadata merged(
            List<SegmentMetadata> inputs, List<Replica> holders, SegmentSize size) {
        long count = inputs.stream().mapToLong(input -> input.count().orElseThrow()).sum();
        LongSummaryStatistics times =
                inputs.stream()
                        .map(input -> input.size().orElse(size))
                        .flatMapToLong(one -> LongStream.of(one.oldestMillis(), one.newestMillis()))
                        .filter(millis -> millis != 0)
                        .summaryStatistics();
        long bytes = size.bytes();
        return inputs.get(0)
                .sealed(count, holders)
                .withSize(
                        times.getCount() == 0
                                ? new SegmentSize(count, bytes, 0, 0)
                                : new SegmentSize(count, bytes, times.getMin(), times.getMax()));
    }

    private static boolean mayHaveTombstones(SegmentMetadata segment) {
        return segment.compacted().map(left -> left.tombstones() > 0).orElse(true);
    }

    /**
     * A given-up segment may hold values whose tombstones are being removed. It gets a generation
     * that no store has, so that none can bring those values back. One that this pass has written
     * has no such values, and a store does have its generation.
     */
    private static SegmentMetadata outdated(SegmentMetadata segment, CompactionState passes) {
        return segment.isGivenUp()
                        && segment.records() > 0
                        && segment.generation() < passes.generation()
                ? segment.withCompacted(new Compacted(passes.generation(), 0, 0, segment.parts()))
                : segment;
    }

    /**
     * Passes have skipped a segment while it was given up. Once it is back, everything from there
     * on has to be cleaned again before a tombstone may go.
     */
    static TopicMetadata afterReturnOf(SegmentMetadata segment, TopicMetadata topic) {
        if (topic.compaction().isEmpty()) {
            return topic;
        }
        CompactionState passes = topic.compaction().get();
        long cleaned = Math.min(passes.cleanedOffset(), segment.baseOffset().orElse(0));
        return topic.withCompaction(
                new CompactionState(
                        passes.generation(),
                        false,
                        cleaned,
                        passes.marks().stream().filter(mark -> mark.offset() <= cleaned).toList()));
    }

    /** Turning compaction off ends the running pass. */
    static TopicMetadata afterSettings(TopicMetadata topic) {
        return TopicSettings.isCompactionEnabled(topic.settings()) ? topic : stopped(topic);
    }

    /** Ends the running pass. The next one is above all generations, even restored ones. */
    static TopicMetadata stopped(TopicMetadata topic) {
        CompactionState passes = topic.compaction().orElse(CompactionState.NONE);
        long generation =
                topic.segments().stream()
                        .mapToLong(SegmentMetadata::generation)
                        .reduce(passes.generation(), Math::max);
        return generation == 0
                ? topic
                : topic.withCompaction(
                        new CompactionState(
                                generation, false, passes.cleanedOffset(), passes.marks()));
    }

    private static Transition end(
            ClusterMetadata state,
            TopicMetadata topic,
            CompactionState passes,
            EndCompaction command) {
        if (passes.generation() != command.generation()) {
            return otherPass(state, command.generation(), passes);
        }
        if (!passes.isRunning()) {
            return Commands.unchanged(state);
        }
        if (command.cleanedOffset() > topic.sealedEndOffset()) {
            return Commands.refused(
                    state,
                    RefusalCode.CURSOR_BEYOND,
                    "a cleaned offset of at most " + topic.sealedEndOffset(),
                    command.cleanedOffset());
        }
        CompactionState ended =
                passes.ended(
                        new CompactionState.Mark(command.cleanedOffset(), command.millis()),
                        TopicSettings.tombstoneMillis(topic.settings()));
        TopicMetadata limited =
                passes.isRenumbering() ? PartLimit.enforce(topic, command.inUse()) : topic;
        return Commands.changed(state.withTopic(limited.withCompaction(ended)));
    }

    private static Transition otherPass(
            ClusterMetadata state, long expected, CompactionState found) {
        return Commands.refused(
                state,
                RefusalCode.STALE_EPOCH,
                "pass " + expected,
                "pass " + found.generation() + (found.isRunning() ? "" : ", which has ended"));
    }
}
