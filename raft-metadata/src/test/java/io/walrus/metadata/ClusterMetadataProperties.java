package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/**
 * What holds after any commands in any order: the promises of the design that live in the state.
 */
final class ClusterMetadataProperties {

    @Provide
    Arbitrary<List<MetadataCommand>> commands() {
        return AnyCommands.lists();
    }

    @Property(tries = 300)
    void everyStepKeepsThePromises(@ForAll("commands") List<MetadataCommand> commands) {
        ClusterMetadata state = founded();
        for (MetadataCommand command : commands) {
            ClusterMetadata next = state.apply(command).next();
            next.topics().values().forEach(ClusterMetadataProperties::check);
            check(state, next);
            checkPartitions(next);
            checkReported(state, ViewChange.of(state, command, next));
            state = next;
        }
    }

    @Property(tries = 300)
    void commandAppliedTwiceIsAppliedOnce(@ForAll("commands") List<MetadataCommand> commands) {
        ClusterMetadata state = founded();
        for (MetadataCommand command : commands) {
            ClusterMetadata.Transition once = state.apply(command);
            ClusterMetadata.Transition twice = once.next().apply(command);
            boolean repeatChanged =
                    twice.outcome() instanceof Outcome.Applied applied && applied.changed();
            assertThat(repeatChanged).as("%s", command).isFalse();
            assertThat(twice.next().topics()).isEqualTo(once.next().topics());
            assertThat(twice.next().nodes()).isEqualTo(once.next().nodes());
            assertThat(twice.next().draining()).isEqualTo(once.next().draining());
            state = once.next();
        }
    }

    @Property(tries = 200)
    void outcomeSaysWhetherTheStateChanged(@ForAll("commands") List<MetadataCommand> commands) {
        ClusterMetadata state = founded();
        for (MetadataCommand command : commands) {
            ClusterMetadata.Transition step = state.apply(command);
            boolean saysChanged =
                    step.outcome() instanceof Outcome.Applied applied && applied.changed();
            boolean changed =
                    !step.next().topics().equals(state.topics())
                            || !step.next().nodes().equals(state.nodes())
                            || !step.next().draining().equals(state.draining())
                            || !step.next().clusterId().equals(state.clusterId())
                            || step.next().replicationFactor() != state.replicationFactor()
                            || !step.next().retention().equals(state.retention())
                            || !step.next().traits().equals(state.traits())
                            || !step.next().restore().equals(state.restore());
            assertThat(saysChanged).as("%s", command).isEqualTo(changed);
            state = step.next();
        }
    }

    private static ClusterMetadata founded() {
        ClusterMetadata state = ClusterMetadata.EMPTY;
        for (MetadataCommand command : AnyCommands.prologue()) {
            state = state.apply(command).next();
        }
        return state;
    }

    private static void check(TopicMetadata topic) {
        long epoch = 0;
        OptionalLong base = topic.firstSegment().baseOffset();
        assertThat(base).as("only what is sealed is removed").isPresent();
        for (int i = 0; i < topic.segments().size(); i++) {
            SegmentMetadata segment = topic.segments().get(i);
            boolean isLast = i == topic.segments().size() - 1;
            assertThat(segment.number()).isEqualTo(topic.firstSegment().number() + i);
            assertThat(segment.epoch()).as("EpochOnlyGrows").isGreaterThan(epoch);
            assertThat(segment.state() == SegmentState.OPEN && !isLast)
                    .as("SingleWriter")
                    .isFalse();
            assertThat(segment.baseOffset()).as("OffsetsAreDense").isEqualTo(base);
            assertThat(segment.isGivenUp() && (isLast || segment.count().isEmpty()))
                    .as("what is given up is sealed")
                    .isFalse();
            epoch = segment.epoch();
            base = segment.endOffset();
        }
        Optional<SegmentMetadata> cursorSegment = topic.segment(topic.cursor().segment());
        assertThat(cursorSegment.isPresent())
                .isNotEqualTo(topic.isRemoved(topic.cursor().segment()));
        cursorSegment
                .flatMap(segment -> segment.count().stream().boxed().findFirst())
                .ifPresent(count -> assertThat(topic.cursor().offset()).isLessThanOrEqualTo(count));
    }

    private static void checkPartitions(ClusterMetadata state) {
        assertThat(state.topics().values())
                .extracting(TopicMetadata::id)
                .doesNotHaveDuplicates()
                .allMatch(id -> id <= state.version());
        for (TopicMetadata partition : state.topics().values()) {
            List<TopicMetadata> all = state.partitionsOf(partition.topicName());
            assertThat(all)
                    .hasSize(partition.partitions())
                    .contains(partition)
                    .doesNotContainNull();
            assertThat(sharedBy(partition)).isEqualTo(sharedBy(all.get(0)));
        }
    }

    private static List<Object> sharedBy(TopicMetadata topic) {
        return List.of(topic.replicas(), topic.retention(), topic.reads(), topic.settings());
    }

    private static void checkReported(ClusterMetadata before, ViewChange change) {
        ClusterMetadata after = change.view();
        List<String> changed =
                Stream.concat(before.topics().keySet().stream(), after.topics().keySet().stream())
                        .filter(name -> !before.topic(name).equals(after.topic(name)))
                        .toList();
        change.topics().ifPresent(reported -> assertThat(changed).allMatch(reported::contains));
    }

    /** Nothing comes to a draining node that was not its own a moment before. */
    private static void checkDraining(ClusterMetadata before, ClusterMetadata after) {
        for (TopicMetadata topic : after.topics().values()) {
            Optional<SegmentMetadata> last =
                    before.topic(topic.name())
                            .filter(old -> old.id() == topic.id())
                            .map(TopicMetadata::lastSegment);
            topic.openSegment()
                    .filter(open -> before.isDraining(open.leaderNode()))
                    .ifPresent(
                            open ->
                                    assertThat(last.map(SegmentMetadata::leaderNode))
                                            .as("who led %s before", topic.name())
                                            .contains(open.leaderNode()));
        }
    }

    private static void check(ClusterMetadata before, ClusterMetadata after) {
        assertThat(after.nodes().keySet()).containsAll(after.draining());
        checkDraining(before, after);
        for (TopicMetadata old : before.topics().values()) {
            Optional<TopicMetadata> now =
                    after.topic(old.name()).filter(topic -> topic.id() == old.id());
            if (now.isEmpty()) {
                after.topic(old.name())
                        .ifPresent(topic -> assertThat(topic.epoch()).isGreaterThan(old.epoch()));
                continue;
            }
            assertThat(now.get().epoch()).isGreaterThanOrEqualTo(old.epoch());
            old.namedCursors()
                    .forEach(
                            (name, place) ->
                                    assertThat(now.get().namedCursors().get(name))
                                            .as("named cursor " + name)
                                            .isGreaterThanOrEqualTo(place));
            assertThat(now.get().cursor())
                    .as("CursorNeverGoesBack")
                    .isGreaterThanOrEqualTo(old.cursor());
            for (SegmentMetadata segment : old.segments()) {
                if (now.get().isRemoved(segment.number())) {
                    assertThat(now.get().removedCount(segment.number()))
                            .as("only what is sealed is removed")
                            .isEqualTo(segment.count());
                    continue;
                }
                SegmentMetadata then = now.get().segment(segment.number()).orElseThrow();
                assertThat(then.epoch()).isGreaterThanOrEqualTo(segment.epoch());
                if (then.isUnused()) {
                    assertThat(segment.isUnused()).as("a used segment stays used").isTrue();
                    continue;
                }
                assertThat(then.leaderNode()).isEqualTo(segment.leaderNode());
                if (!segment.holders(before).isEmpty() && before.nodes().equals(after.nodes())) {
                    assertThat(then.holders(after)).as("who has " + then).isNotEmpty();
                }
                if (segment.count().isPresent()) {
                    assertThat(then.count()).as("SealedIsFrozen").isEqualTo(segment.count());
                }
            }
        }
    }
}
