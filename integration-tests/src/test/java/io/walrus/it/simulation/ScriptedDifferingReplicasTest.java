package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.internal.InternalCommands;
import io.walrus.node.segment.scrub.Scrubber;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A scrub compares the replicas of sealed segments, whose checksums are all intact. */
final class ScriptedDifferingReplicasTest extends LostHistoryScript {

    /** Below its level, nothing marks a copy, so node 1 takes its lost entries for the new ones. */
    @ParameterizedTest
    @CsvSource({"12, false", "13, false", "13, true"})
    void scrubReplacesAReplicaThatDiffers(int level, boolean isPacked) {
        run(
                FeatureLevel.RESILIENCE,
                () -> {
                    String padding = isPacked ? "padding ".repeat(50_000) : "";
                    splitReplicas(padding);
                    cluster.levels.upgrade(level);
                    await(
                            () ->
                                    node(1).store().packed().isPacked(StoredSegment.of(topic(), 2))
                                            == isPacked);

                    assertThat(scrub()).containsExactly(1L, 0L, 0L);

                    assertAllNodesRead(TOPIC, "first", padding + "same", "new");
                    assertThat(setAside(1).values(TOPIC)).containsExactly(padding + "same", "old");
                    assertThat(reportsSetAsideEntries()).isTrue();
                    assertThat(topic().segment(2).orElseThrow().digest() != 0)
                            .isEqualTo(level >= FeatureLevel.INTEGRITY);
                    assertThat(scrub()).containsOnly(0L);
                });
    }

    @Test
    void differenceThatNobodyCanDecideIsReportedUntilTheThirdReplicaReturns() {
        run(
                FeatureLevel.RESILIENCE,
                () -> {
                    splitReplicas("");
                    cluster.levels.upgrade(FeatureLevel.INTEGRITY);
                    cluster.machine(2).kill();

                    assertThat(scrub()).containsExactly(1L, 1L);
                    assertThat(node(3).health().verdict().has(HealthCode.REPLICAS_DIFFER)).isTrue();
                    assertThat(Stream.of(1, 3))
                            .allMatch(id -> setAside(id).copies(TOPIC).isEmpty());

                    restart(2);
                    assertThat(scrub()).containsExactly(1L, 0L, 0L);
                    assertThat(node(3).health().verdict().has(HealthCode.REPLICAS_DIFFER))
                            .isFalse();
                });
    }

    @Test
    void recordedDigestOutranksAMajority() {
        run(
                FeatureLevel.RESILIENCE,
                () -> {
                    splitReplicas("");
                    cluster.levels.upgrade(FeatureLevel.INTEGRITY);
                    StoredSegment segment = StoredSegment.of(topic(), 2);
                    long digest = node(1).store().scrubs().hash(segment, 0, 2).digest();
                    assertThat(digest)
                            .as("the formula is part of the stored metadata")
                            .isEqualTo(-3236369707152720255L);
                    propose(
                            new InternalCommands.RecordDigest(
                                    segment.id(), topic().id(), 0, digest));

                    assertThat(scrub()).containsExactly(0L, 1L, 1L);

                    assertAllNodesRead(TOPIC, "first", "same", "old");
                });
    }

    @Test
    void replicasInDifferentFormsAgreeAndLaterScrubsAskNoOtherNode() {
        run(
                () -> {
                    putRecords("k", "v".repeat(300_000), "k", "w".repeat(300_000));
                    StoredSegment segment = StoredSegment.of(topic(), 1);
                    node(1).store().packed().leaveAlone(segment);
                    roll();
                    await(() -> node(2).store().packed().isPacked(segment));
                    assertThat(node(1).store().packed().isPacked(segment)).isFalse();

                    assertThat(scrub()).containsOnly(0L);
                    long ofOriginal = topic().firstSegment().digest();
                    compact();
                    assertThat(scrub()).containsOnly(0L);
                    assertThat(List.of(0L, topic().firstSegment().digest()))
                            .doesNotHaveDuplicates();
                    assertThat(ofOriginal).isNotZero();

                    int asked = node(1).peerRequests(Verb.HASH);
                    assertThat(scrub()).containsOnly(0L);
                    assertThat(node(1).peerRequests(Verb.HASH)).isPositive().isEqualTo(asked);
                });
    }

    /** Leaves node 1 as a replica of segment 2, but with "old" where the others have "new". */
    private void splitReplicas(String padding) {
        put(TOPIC, "first");
        ClusterMetadata before = state();
        List<Machine.Backup> disks = cluster.machines.stream().map(Machine::backUp).toList();
        roll();
        put(TOPIC, padding + "same", "old");
        goBack(before);
        Stream.of(2, 3).forEach(id -> cluster.machine(id).restore(disks.get(id - 1)));
        startNodes2And3();
        put(TOPIC, padding + "same", "new");
        roll();
        restart(1);
        await(() -> topic().segment(2).orElseThrow().replicas().contains(1));
        time.runFor(200);
        assertThat(read(TOPIC, cluster.machine(1))).endsWith("old");
    }

    /** Returns the number of segments that each running node has found damaged or different. */
    private List<Long> scrub() {
        List<Scrubber> scrubbers =
                cluster.serving().stream().map(node -> node.plane().observed().scrubber()).toList();
        scrubbers.forEach(Scrubber::start);
        await(() -> scrubbers.stream().allMatch(one -> one.report().running().isEmpty()));
        return scrubbers.stream()
                .map(one -> one.report().last().orElseThrow().damagedSegments())
                .toList();
    }
}
