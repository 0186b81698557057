package io.walrus.metadata;

import static io.walrus.metadata.Commands.wrongState;

import io.walrus.metadata.ClusterMetadata.Transition;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.PartitionCommand.AddPartitions;
import io.walrus.metadata.PartitionCommand.ChangeSettings;
import io.walrus.metadata.PartitionCommand.CheckpointProducers;
import io.walrus.metadata.PartitionCommand.CreatePartitionedTopic;
import io.walrus.metadata.PartitionCommand.Trim;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/** The rules of each {@link PartitionCommand}. */
final class PartitionCommands {
    private PartitionCommands() {}

    static Transition apply(ClusterMetadata state, PartitionCommand command) {
        if (command instanceof CreatePartitionedTopic create) {
            return create(state, create);
        }
        if (command instanceof AddPartitions add) {
            return add(state, add);
        }
        if (command instanceof ChangeSettings change) {
            return changeSettings(state, change);
        }
        if (command instanceof Trim trim) {
            return trim(state, trim);
        }
        return checkpoint(state, (CheckpointProducers) command);
    }

    private static Transition create(ClusterMetadata state, CreatePartitionedTopic command) {
        if (!TopicName.isValid(command.topic())
                || !TopicKind.of(command.topic()).mayHavePartitions()) {
            return TopicCommands.invalidName(state, command.topic());
        }
        if (state.topics().containsKey(command.topic())) {
            return Commands.unchanged(state);
        }
        Optional<Transition> misplaced = check(state, command.replicas(), command.placements());
        if (misplaced.isPresent()) {
            return misplaced.get();
        }
        List<Placement> placements = command.placements();
        TopicMetadata first =
                begun(state, command.topic(), placements.get(0))
                        .withReplicas(command.replicas())
                        .withRetention(command.retention())
                        .withSettings(command.settings());
        return Commands.changed(
                grown(withNew(state, first), first, placements.subList(1, placements.size())));
    }

    private static Transition add(ClusterMetadata state, AddPartitions command) {
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        if (topic.partition() > 0 || !topic.kind().mayHavePartitions()) {
            return TopicCommands.invalidName(state, topic.name());
        }
        if (topic.partitions() == command.from() + command.placements().size()) {
            return Commands.unchanged(state);
        }
        if (topic.partitions() != command.from()) {
            return wrongState(state, command.from() + " partitions", topic.partitions());
        }
        List<Placement> added = command.placements();
        return check(state, topic.replicas(), added)
                .orElseGet(
                        () ->
                                Commands.changed(
                                        grown(
                                                awaitingEnds(state, topic, added.size()),
                                                topic,
                                                added)));
    }

    private static ClusterMetadata awaitingEnds(
            ClusterMetadata state, TopicMetadata topic, int added) {
        int count = topic.partitions() + added;
        return state.featureLevel() < FeatureLevel.INTEGRITY
                ? state
                : state.withEachPartition(topic, one -> one.withKeys(one.keys().grownTo(count)));
    }

    private static Optional<Transition> check(
            ClusterMetadata state, int replicas, List<Placement> placements) {
        int target = state.replicasOf(replicas);
        return placements.stream()
                .distinct()
                .flatMap(one -> SegmentCommands.checkPlacement(state, target, one).stream())
                .findFirst();
    }

    /**
     * A topic's id is the version that created it, and nodes rely on that to tell a deleted topic
     * from one that they have not seen yet. Each added partition therefore takes a version. The
     * command that adds partitions has taken one already, and clients rely on that gap to find the
     * former partitions of a key.
     */
    private static ClusterMetadata grown(
            ClusterMetadata state, TopicMetadata topic, List<Placement> placements) {
        int count = topic.partitions() + placements.size();
        ClusterMetadata next = state.withEachPartition(topic, one -> one.withPartitions(count));
        // A reader of the whole topic has read nothing of a new partition, which retention must
        // know.
        SortedMap<String, CursorPosition> cursors = new TreeMap<>(topic.namedCursors());
        cursors.replaceAll((name, place) -> CursorPosition.START);
        int index = topic.partitions();
        for (Placement placement : placements) {
            next = next.withNextVersion();
            TopicMetadata added =
                    begun(next, TopicName.ofPartition(topic.name(), index++), placement)
                            .withPartitions(count)
                            .withReplicas(topic.replicas())
                            .withRetention(topic.retention())
                            .withReads(topic.reads())
                            .withSettings(topic.settings());
            next =
                    withNew(
                            next,
                            added.withNamedCursors(cursors)
                                    .withCursorCreators(topic.cursorCreators()));
        }
        return next;
    }

    static TopicMetadata begun(ClusterMetadata state, String name, Placement placement) {
        SegmentMetadata first =
                SegmentCommands.open(
                        state, 1, OptionalLong.of(0), state.epochFloor() + 1, placement);
        return TopicMetadata.begun(name, state.version(), first);
    }

    static ClusterMetadata withNew(ClusterMetadata state, TopicMetadata topic) {
        ClusterMetadata next = state.withTopic(topic);
        return next.withTopics(next.topics(), topic.firstSegment().leaderNode(), next.epochFloor());
    }

    private static Transition changeSettings(ClusterMetadata state, ChangeSettings command) {
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        SortedMap<String, String> settings = new TreeMap<>(topic.settings());
        settings.keySet().removeAll(command.removed());
        settings.putAll(command.set());
        Optional<String> excess = TopicSettings.excessOf(settings);
        if (excess.isPresent()) {
            return Commands.refused(
                    state, RefusalCode.TOO_MANY_SETTINGS, TopicSettings.RULE, excess.get());
        }
        Optional<Transition> conflict = TieringCommands.checkSettings(state, topic, settings);
        if (conflict.isPresent()) {
            return conflict.get();
        }
        return settings.equals(topic.settings())
                ? Commands.unchanged(state)
                : Commands.changed(
                        state.withEachPartition(
                                topic,
                                one ->
                                        CompactionCommands.afterSettings(
                                                one.withSettings(settings))));
    }

    private static Transition trim(ClusterMetadata state, Trim command) {
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        TrimPoint start = topic.placed(command.start());
        if (start.offset() <= topic.startOffset()
                || start.place().compareTo(topic.beginning()) <= 0) {
            return Commands.unchanged(state);
        }
        return Cursors.exists(topic, start.place())
                ? Commands.changed(state.withTopic(topic.withTrim(start)))
                : Commands.refused(
                        state, RefusalCode.CURSOR_BEYOND, "a place in the topic", start.place());
    }

    private static Transition checkpoint(ClusterMetadata state, CheckpointProducers command) {
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        int segment = command.checkpoint().segment();
        if (segment > topic.lastSegment().number()) {
            return unknownSegment(state, topic, segment);
        }
        return checkpointed(topic) >= segment
                ? Commands.unchanged(state)
                : Commands.changed(state.withTopic(topic.withProducers(command.checkpoint())));
    }

    static Transition patch(ClusterMetadata state, PatchProducers command) {
        TopicMetadata topic = TopicCommands.topicWithId(state, command.topic(), command.topicId());
        if (topic == null) {
            return TopicCommands.gone(state, command.topic());
        }
        if (command.segment() > topic.lastSegment().number()) {
            return unknownSegment(state, topic, command.segment());
        }
        Optional<ProducerCheckpoint> next = topic.producers().flatMap(command::applyTo);
        if (next.isPresent() && !next.equals(topic.producers())) {
            return Commands.changed(state.withTopic(topic.withProducers(next.get())));
        }
        return checkpointed(topic) >= command.segment()
                ? Commands.unchanged(state)
                : wrongState(
                        state,
                        "the producer checkpoint from which the patch was made",
                        "another one, of segment " + checkpointed(topic));
    }

    private static int checkpointed(TopicMetadata topic) {
        return topic.producers().map(ProducerCheckpoint::segment).orElse(0);
    }

    private static Transition unknownSegment(
            ClusterMetadata state, TopicMetadata topic, int segment) {
        return Commands.refused(
                state,
                RefusalCode.UNKNOWN_SEGMENT,
                "segment " + segment,
                "last is " + topic.lastSegment().number());
    }
}
