package io.walrus.node.operation.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.PartitionCommand.CreatePartitionedTopic;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.segment.retention.RetentionPlan;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Which topics are compacted, and which keep the promise of version 0.2.0. */
class SettingsChangeTest {

    private static final String POLICY = "cleanup.policy";
    private static final Map<String, String> COMPACT = Map.of(POLICY, "compact");
    private static final RetentionRule ONE_DAY = new RetentionRule(86_400_000, 0, 0, false);
    private static final RetentionRule UNREAD = new RetentionRule(0, 0, 0, true);

    private ClusterMetadata view = ClusterMetadata.EMPTY;

    @Test
    void topicOfAnEarlierReleaseWaitsForTheOperator() {
        store(COMPACT, RetentionRule.EVERYTHING);

        replace(Map.of(POLICY, "compact", "segment.ms", "1"));
        replace(Map.of(POLICY, "compact,delete", TopicSettings.COMPACTION_ENABLED, "true"));
        edit(Map.of("max.compaction.lag.ms", "1000"));
        assertThat(isCompacted()).isFalse();

        edit(COMPACT);
        assertThat(isCompacted()).isTrue();
        assertThat(topic().settings()).containsEntry(POLICY, "compact,delete");
    }

    @Test
    void newTopicStaysCompactedWhenAllItsConfigsAreReplaced() {
        store(SettingsChange.ofNewTopic(COMPACT), RetentionRule.EVERYTHING);

        replace(Map.of(POLICY, "compact", "segment.ms", "1"));
        assertThat(isCompacted()).isTrue();

        replace(Map.of());
        assertThat(topic().settings()).isEmpty();

        replace(COMPACT);
        assertThat(isCompacted()).isTrue();
    }

    @Test
    void nativeCompactionKeepsTheTopicsOwnRule() {
        store(Map.of(), ONE_DAY);

        edit(COMPACT);

        assertThat(topic().settings()).containsEntry(POLICY, "compact,delete");
        assertThat(topic().retention()).contains(ONE_DAY);
    }

    @Test
    void keepingUnreadEntriesDoesNotMakeACompactedTopicDeleteTheReadOnes() {
        var unread = new RetentionRule(0, 0, 0, true);
        store(Map.of(), unread);

        edit(COMPACT);

        assertThat(topic().settings()).containsEntry(POLICY, "compact");
        assertThat(topic().retention()).contains(unread);
    }

    @Test
    void limitsOfARuleThatKeepsUnreadEntriesStayUntilTheTopicIsCompacted() {
        store(Map.of(), new RetentionRule(86_400_000, 0, 0, true));
        var unread = new RetentionRule(0, 0, 0, true);

        for (var command : SettingsChange.replacing(view, topic(), COMPACT, Optional.of(unread))) {
            apply(List.of(command));
            assertThat(isCompacted()).isTrue();
        }

        assertThat(topic().retention()).contains(unread);
    }

    @Test
    void nativeCompactionLeavesTheClustersRule() {
        store(Map.of(), ONE_DAY);
        apply(List.of(new MetadataCommand.SetRetention("t", topic().id(), Optional.empty())));

        edit(COMPACT);

        assertThat(topic().retention()).contains(RetentionRule.EVERYTHING);
    }

    @Test
    void conflictingLagsAreRefusedOnlyWhenTheyChange() {
        store(Map.of("min.compaction.lag.ms", "5", "max.compaction.lag.ms", "1"), ONE_DAY);

        edit(Map.of("segment.ms", "1"));
        assertThatThrownBy(() -> edit(Map.of("max.compaction.lag.ms", "4")))
                .hasMessageContaining("must not exceed");
        edit(Map.of("max.compaction.lag.ms", ""));

        assertThat(topic().settings()).containsOnlyKeys("min.compaction.lag.ms", "segment.ms");
    }

    @Test
    void turningCompactionOffStartsNoRemovalEvenBetweenTwoCommands() {
        inEveryCompactedState(
                () -> {
                    assertStartsNoRemoval(
                            SettingsChange.editing(view, topic(), Map.of(POLICY, "delete")));
                    assertThat(isCompacted()).isFalse();
                });
    }

    @Test
    void compactedTopicNeverGetsTheClustersLimits() {
        inEveryCompactedState(
                () -> {
                    assertStartsNoRemoval(SettingsChange.keeping(view, topic(), Optional.empty()));
                    assertThat(topic().retention().orElseThrow().isLimited()).isFalse();
                });
    }

    @Test
    void removingALimitThroughKafkaStartsNoRemoval() {
        inEveryCompactedState(
                () -> {
                    var settings = new TreeMap<>(topic().settings());
                    settings.put("retention.ms", "-1");
                    assertStartsNoRemoval(
                            SettingsChange.replacing(
                                    view,
                                    topic(),
                                    settings,
                                    Optional.of(RetentionRule.EVERYTHING)));
                });
    }

    @Test
    void compactedTopicThatAnEarlierReleaseLeftWithoutARuleIgnoresTheClustersLimits() {
        store(SettingsChange.ofNewTopic(COMPACT), ONE_DAY);
        setRules(Optional.empty(), ONE_DAY);

        assertThat(view.retentionOf(topic())).isEqualTo(RetentionRule.EVERYTHING);
    }

    @Test
    void compactedTopicKeepsReadRecordsUnderEitherPolicy() {
        inEveryCompactedState(
                () -> assertThat(RetentionPlan.removesWhatIsRead(topic(), UNREAD)).isFalse());
    }

    @Test
    void repeatingAnInterruptedChangeCompletesIt() {
        for (int applied = 1; applied <= 2; applied++) {
            view = ClusterMetadata.EMPTY;
            store(SettingsChange.ofNewTopic(COMPACT), UNREAD);
            apply(
                    SettingsChange.editing(view, topic(), Map.of(POLICY, "delete"))
                            .subList(0, applied));
            assertThat(view.retentionOf(topic()).isLimited()).isFalse();

            edit(Map.of(POLICY, "delete"));

            assertThat(topic().retention()).contains(RetentionRule.EVERYTHING);
        }
    }

    private void inEveryCompactedState(Runnable check) {
        var rules =
                List.of(
                        RetentionRule.EVERYTHING,
                        UNREAD,
                        ONE_DAY,
                        new RetentionRule(5, 0, 0, true));
        for (String policy : List.of("compact", "compact,delete")) {
            for (RetentionRule ofCluster : rules) {
                for (int own = 0; own <= rules.size(); own++) {
                    view = ClusterMetadata.EMPTY;
                    store(SettingsChange.ofNewTopic(Map.of(POLICY, policy)), ONE_DAY);
                    setRules(rules.stream().skip(own).findFirst(), ofCluster);
                    check.run();
                }
            }
        }
    }

    private void setRules(Optional<RetentionRule> own, RetentionRule ofCluster) {
        apply(
                List.of(
                        new MetadataCommand.SetRetention("t", topic().id(), own),
                        new MetadataCommand.SetRetention("", 0, Optional.of(ofCluster))));
    }

    private void assertStartsNoRemoval(List<MetadataCommand> commands) {
        RetentionRule before = view.retentionOf(topic());
        for (MetadataCommand command : commands) {
            apply(List.of(command));
            RetentionRule now = view.retentionOf(topic());
            String step = "%s after %s".formatted(before, command);
            assertThat(now.ageMillis()).as(step).isIn(0L, before.ageMillis());
            assertThat(RetentionPlan.removesWhatIsRead(topic(), now)).as(step).isFalse();
            if (before.unread() && (isCompacted() || now.isLimited())) {
                assertThat(now.unread()).as(step).isTrue();
            }
        }
    }

    private void store(Map<String, String> settings, RetentionRule rule) {
        apply(
                List.of(
                        new MetadataCommand.FoundCluster("c", 1, 1),
                        new MetadataCommand.RegisterNode(
                                new NodeMetadata(1, "h:1", "h", 1, "s", 1), "")));
        var placements = List.of(ReplicaPlacement.first(view, 0, 1, Set.of(1)));
        apply(
                List.of(
                        new CreatePartitionedTopic(
                                "t", placements, 0, Optional.of(rule), new TreeMap<>(settings))));
    }

    private void replace(Map<String, String> settings) {
        apply(SettingsChange.replacing(view, topic(), settings, topic().retention()));
    }

    private void edit(Map<String, String> edits) {
        apply(SettingsChange.editing(view, topic(), edits));
    }

    private void apply(List<MetadataCommand> commands) {
        commands.forEach(command -> view = view.apply(command).next());
    }

    private boolean isCompacted() {
        return TopicSettings.isCompactionEnabled(topic().settings());
    }

    private TopicMetadata topic() {
        return view.topic("t").orElseThrow();
    }
}
