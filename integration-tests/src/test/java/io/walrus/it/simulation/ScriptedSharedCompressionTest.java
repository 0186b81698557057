package io.walrus.it.simulation;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.replica.SegmentPacker;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Verb;
import io.walrus.wal.Backend;
import io.walrus.wal.Entry;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One replica compresses a sealed segment, and the others copy its blocks if they can. */
// Each test sets the script through run.
@SuppressWarnings("NullAway.Init")
final class ScriptedSharedCompressionTest {

    /** They fit into one segment, and shrink to half their size. */
    private static final List<String> EVENTS =
            IntStream.range(0, 24).mapToObj(ScriptedSharedCompressionTest::event).toList();

    /** Less than a replica waits for another that has promised its blocks. */
    private static final int SOON_MILLIS = 8_000;

    enum Obstacle {
        DOWN,
        DRAINED,
        DISK_FULL,
        LEAVES_IT_ALONE,
        REFUSES_THE_QUESTION,
        REFUSES_BLOCKS
    }

    enum Interruption {
        SOURCE_DIES,
        POWER_CUT,
        SHUTDOWN
    }

    private final Timeline time = new Timeline(1, Optional.empty());
    private Script script;
    private StoredSegment segment;

    @Test
    void oneReplicaCompressesAndTheOthersCopy() {
        run(
                () -> {
                    fill();
                    roll();
                    awaitPacked(all());

                    assertThat(copiers()).hasSize(2).doesNotContain(first());
                    assertAllRead();
                    for (Machine machine : all()) {
                        assertThat(packer(machine).report().segments()).isOne();
                        assertThat(packer(machine).report().failures()).isZero();
                    }
                });
    }

    @Test
    void replicasTakeTurns() {
        run(
                () -> {
                    for (int i = 0; i < 3; i++) {
                        fill();
                        roll();
                        awaitPacked(all());
                    }
                    long bytes = node(first()).store().packed().storedBytes(segment);

                    assertThat(all())
                            .map(one -> Math.round(1.0 * copiedBytes(one) / bytes))
                            .containsOnly(2L);
                });
    }

    @Test
    void eachReplicaCompressesUntilTheClusterIsUpgraded() {
        run(
                FeatureLevel.INTEGRITY - 1,
                Setup.Rewriting.AS_IN_PRODUCTION,
                () -> {
                    fill();
                    roll();
                    awaitPacked(all());

                    assertThat(all()).allMatch(one -> node(one).peerRequests(Verb.PACKING) == 0);
                    assertThat(copiers()).isEmpty();
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void nodesWithDifferentCodecsDoNotShareBlocks(int withoutZstd) {
        run(
                FeatureLevel.INTEGRITY,
                new Setup.Rewriting(PackOptions.DEFAULTS, withoutZstd, CleanerOptions.DEFAULTS),
                () -> {
                    fill();
                    roll();
                    awaitPacked(all());

                    Machine odd = script.cluster.machine(withoutZstd);
                    assertThat(copiers()).hasSize(1).doesNotContain(odd);
                    assertThat(node(odd).peerRequests(Verb.BLOCKS)).isZero();
                });
    }

    @Test
    void replicaThatWantsSmallerBlocksWritesItsOwn() {
        run(
                () -> {
                    fill();
                    Machine odd = others().get(0);
                    node(odd).store().packed().smallBlocksIf(topic -> true);
                    roll();
                    awaitPacked(all());

                    assertThat(copiers()).containsExactly(others().get(1));
                });
    }

    @ParameterizedTest
    @EnumSource(Obstacle.class)
    void anotherReplicaTakesOverIfNoCopyComes(Obstacle obstacle) {
        run(
                () -> {
                    fill();
                    Machine first = first();
                    Node node = node(first);
                    switch (obstacle) {
                        case DOWN -> first.kill();
                        case DRAINED -> drain(first);
                        case DISK_FULL -> fillDisk(first);
                        case LEAVES_IT_ALONE -> node.store().packed().leaveAlone(segment);
                        case REFUSES_THE_QUESTION ->
                                node.refusePeers(Verb.PACKING, ErrorCode.NO_COMMAND);
                        case REFUSES_BLOCKS -> node.refusePeers(Verb.BLOCKS, ErrorCode.BUSY);
                    }
                    roll();
                    awaitPacked(others());

                    assertThat(others()).filteredOn(one -> copiedBytes(one) > 0).hasSize(1);
                    others().forEach(one -> assertThat(script.read(one)).isEqualTo(EVENTS));
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicaKeepsItsEntriesIfTheCopyHasOthers(boolean differsOnlyInTime) {
        run(
                () -> {
                    fill();
                    Machine odd = script.replicas().get(1);
                    changeFirstEntry(odd, differsOnlyInTime);
                    List<Long> before = all().stream().map(this::digestOn).toList();
                    assertThat(Set.copyOf(before)).hasSize(differsOnlyInTime ? 1 : 2);
                    List<Long> times = all().stream().map(this::firstMillisOn).toList();
                    assertThat(Set.copyOf(times)).hasSize(differsOnlyInTime ? 2 : 1);
                    roll();
                    awaitPacked(all());

                    assertThat(copiers()).hasSize(2);
                    assertThat(all()).map(this::digestOn).isEqualTo(before);
                    assertThat(all()).map(this::firstMillisOn).isEqualTo(times);
                });
    }

    @Test
    void damagedSourceIsNotCopiedAndIsRepaired() {
        run(
                () -> {
                    fill();
                    roll();
                    awaitPacked(List.of(first()));
                    damageSecondBlock(first());
                    assertThat(copiers()).isEmpty();

                    await(() -> node(first()).store().replicas().isDamaged(segment));
                    awaitPacked(others());
                    new Convergence(script.cluster).await();

                    assertAllRead();
                    others().forEach(
                                    one ->
                                            assertThat(node(one).store().replicas().damaged())
                                                    .isEmpty());
                });
    }

    @ParameterizedTest
    @EnumSource(Interruption.class)
    void interruptedCopyLeavesTheEntries(Interruption interruption) {
        run(
                () -> {
                    Machine copier = beginCopy();
                    Machine stopped = interruption == Interruption.SOURCE_DIES ? first() : copier;
                    switch (interruption) {
                        case SOURCE_DIES -> stopped.kill();
                        case POWER_CUT -> stopped.cutPower();
                        case SHUTDOWN -> stopped.shutDown();
                    }
                    time.runFor(5_000);
                    stopped.start();
                    new Convergence(script.cluster).await();

                    awaitPacked(all());
                    StoredStreams.awaitSettled(script.cluster);
                    assertAllRead();
                });
    }

    @Test
    void topicThatIsDeletedDuringACopyLeavesNothing() {
        run(
                () -> {
                    beginCopy();
                    script.clients.insist(new Command.Delete(Script.TOPIC));
                    time.runFor(SOON_MILLIS);

                    for (Machine machine : all()) {
                        assertThat(node(machine).streams())
                                .noneMatch(name -> name.contains(Script.TOPIC));
                        assertThat(packer(machine).report().pendingSegments()).isZero();
                    }
                });
    }

    /** Returns a replica that has stored some of the blocks. */
    private Machine beginCopy() {
        fill();
        roll();
        Machine copier = others().get(0);
        await(() -> node(copier).store().packed().blockCount(segment) > 0);
        assertThat(arePacked(List.of(copier))).isFalse();
        assertThat(arePacked(List.of(first()))).isTrue();
        return copier;
    }

    private void run(Runnable steps) {
        run(FeatureLevel.INTEGRITY, Setup.Rewriting.AS_IN_PRODUCTION, steps);
    }

    private void run(int level, Setup.Rewriting rewriting, Runnable steps) {
        Script.run(
                time,
                () ->
                        new Script(
                                time,
                                3,
                                Backend.MAPPED,
                                rewriting,
                                fresh -> fresh.consensus.useFeatureLevel(level)),
                started -> {
                    script = started;
                    steps.run();
                });
    }

    private StoredSegment openSegment() {
        return StoredSegment.of(script.topic(), script.topic().lastSegment().number());
    }

    private void fill() {
        segment = openSegment();
        EVENTS.forEach(
                event ->
                        script.clients.insist(
                                new Command.Append(Script.TOPIC, Buffer.buffer(event))));
        time.runFor(200);
    }

    /** A failure of the leader may already have closed the segment. */
    private void roll() {
        script.clients.insist(new Command.Roll(Script.TOPIC));
        await(() -> script.segment(segment.number()).count().isPresent());
    }

    /** Stores the replica again, with valid checksums. */
    private void changeFirstEntry(Machine machine, boolean onlyItsTime) {
        ReplicaStore replicas = node(machine).store().replicas();
        List<Entry> entries = result(replicas.raw(segment, 0, Integer.MAX_VALUE));
        assertThat(entries).hasSameSizeAs(EVENTS);
        result(replicas.drop(segment));
        for (Entry entry : entries) {
            boolean isFirst = entry.offset() == 0;
            byte[] bytes = entry.bytes();
            if (isFirst && !onlyItsTime) {
                bytes[bytes.length - 1]++;
            }
            var at = Instant.ofEpochMilli(isFirst && onlyItsTime ? 1 : entry.timestampMillis());
            result(replicas.copy(segment, entry.offset(), List.of(ByteBuffer.wrap(bytes)), at));
        }
    }

    private void damageSecondBlock(Machine machine) {
        String block =
                result(node(machine).store().packed().blocks(segment, 2, 1, true))
                        .get(0)
                        .toString(ISO_8859_1)
                        .substring(1_000, 1_032);
        var files = machine.disk().files(file -> file.startsWith(Machine.LOG));
        files.forEach(
                (file, bytes) -> {
                    int position = new String(bytes, ISO_8859_1).indexOf(block);
                    if (position >= 0) {
                        machine.disk().flipBit(file, 8L * position);
                    }
                });
    }

    private <T> T result(CompletionStage<T> stage) {
        return script.clients.await(Future.fromCompletionStage(stage));
    }

    private void drain(Machine machine) {
        node(machine).requestDrain();
        await(() -> script.cluster.consensus.state().isDraining(machine.id));
    }

    private void fillDisk(Machine machine) {
        machine.disk().leaveRoom(12 << 20);
        var _ = node(machine).store().disk().check();
        time.runFor(1_000);
    }

    private List<Machine> all() {
        return script.cluster.machines;
    }

    /** The replica whose turn it is. */
    private Machine first() {
        return all().get(Math.floorMod(-segment.topic().id() - segment.number(), 3));
    }

    private List<Machine> others() {
        return all().stream().filter(one -> !one.equals(first())).toList();
    }

    private List<Machine> copiers() {
        return all().stream().filter(one -> copiedBytes(one) > 0).toList();
    }

    private void awaitPacked(List<Machine> machines) {
        await(() -> arePacked(machines));
        await(() -> machines.stream().allMatch(one -> packer(one).report().pendingSegments() == 0));
    }

    private boolean arePacked(List<Machine> machines) {
        return machines.stream().allMatch(one -> node(one).store().packed().isPacked(segment));
    }

    private void assertAllRead() {
        all().forEach(machine -> assertThat(script.read(machine)).isEqualTo(EVENTS));
    }

    private long digestOn(Machine machine) {
        long sum = 0;
        for (int offset = 0; offset < EVENTS.size(); offset++) {
            sum += node(machine).store().scrubs().hash(segment, offset, offset + 1L).sum();
        }
        return sum;
    }

    private long firstMillisOn(Machine machine) {
        return result(node(machine).store().replicas().raw(segment, 0, Integer.MAX_VALUE))
                .get(0)
                .timestampMillis();
    }

    private void await(BooleanSupplier condition) {
        assertThat(time.runUntil(condition, SOON_MILLIS)).isTrue();
    }

    private static long copiedBytes(Machine machine) {
        return packer(machine).report().copiedBytes();
    }

    private static SegmentPacker packer(Machine machine) {
        return node(machine).plane().observed().packer();
    }

    private static Node node(Machine machine) {
        return machine.running().orElseThrow();
    }

    private static String event(int seed) {
        var bytes = new byte[20_000];
        new Random(seed).nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }
}
