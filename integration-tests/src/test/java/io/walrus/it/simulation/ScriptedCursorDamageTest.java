package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentState;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A damaged cursor log is repaired although no client moves the cursor. */
final class ScriptedCursorDamageTest {

    private static final String TOPIC = Script.TOPIC;

    private final Timeline time = new Timeline(1, Optional.empty());

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void oldDamageOnALeaderOrFollowerDoesNotBlockALaterSeal(int replica) {
        Script.run(
                time,
                3,
                script -> {
                    script.append(List.of("first", "second"));
                    assertThat(get(script)).isEqualTo(entry("first"));
                    Machine damaged = script.replicas().get(replica);
                    damageCursor(damaged, 1);
                    damaged.start();
                    time.runFor(8_000);
                    while (script.replicas().get(0).equals(damaged)) {
                        script.append(List.of("more"));
                        script.clients.insist(new Command.Roll(TOPIC));
                    }
                    script.append(List.of("last"));
                    int open =
                            script.cluster
                                    .consensus
                                    .state()
                                    .topic(TOPIC)
                                    .orElseThrow()
                                    .lastSegment()
                                    .number();

                    script.replicas().get(0).kill();
                    time.runFor(8_000);

                    assertThat(script.segment(open).state()).isEqualTo(SegmentState.SEALED);
                    assertThat(get(script)).isEqualTo(entry("second"));
                });
    }

    /** A crash during a repair leaves no log either, and no leader writes to this one. */
    @Test
    void formerReplicaReplacesADeletedLogAfterAStart() {
        Script.run(
                time,
                4,
                script -> {
                    script.append(List.of("first", "second"));
                    assertThat(get(script)).isEqualTo(entry("first"));
                    time.runFor(200);
                    Machine former = script.replicas().get(1);
                    StoredTopic topic = StoredTopic.of(script.topic());
                    former.running().orElseThrow().store().cursors().invalidate(topic);
                    former.kill();
                    time.runFor(2_500);
                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(200);
                    assertThat(script.replicas()).doesNotContain(former);

                    former.start();
                    time.runFor(8_000);

                    assertThat(positionOn(former, topic)).isEqualTo(new CursorPosition(1, 1));
                });
    }

    /** The open segment has no entries, so a ROLL would not seal it. */
    @Test
    void repairedFollowerHasThePositionThatTheOtherFollowerMissed() {
        Script.run(
                time,
                3,
                script -> {
                    script.append(List.of("first", "second"));
                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(200);
                    List<Machine> replicas = script.replicas();
                    replicas.get(2).kill();
                    time.runFor(2_500);
                    assertThat(get(script)).isEqualTo(entry("first"));
                    replicas.get(2).start();
                    time.runFor(500);
                    damageCursor(replicas.get(1), 2);
                    replicas.get(1).start();
                    time.runFor(3_000);
                    assertThat(script.segment(2).state()).isEqualTo(SegmentState.OPEN);

                    replicas.get(0).kill();
                    replicas.get(1).kill();
                    replicas.get(1).start();
                    time.runFor(8_000);

                    assertThat(get(script)).isEqualTo(entry("second"));
                });
    }

    @Test
    void idleFollowerGetsBackThePositionThatItLostUnnoticed() {
        Script.run(
                time,
                3,
                script -> {
                    script.append(List.of("first", "second", "third"));
                    assertThat(get(script)).isEqualTo(entry("first"));
                    time.runFor(200);
                    Machine follower = script.replicas().get(1);
                    SortedMap<Path, byte[]> earlier = follower.disk().files();
                    assertThat(get(script)).isEqualTo(entry("second"));
                    time.runFor(200);
                    follower.kill();
                    earlier.forEach(follower.disk()::put);
                    follower.start();
                    StoredTopic topic = StoredTopic.of(script.topic());
                    assertThat(positionOn(follower, topic)).isEqualTo(new CursorPosition(1, 1));

                    time.runFor(5_000);

                    assertThat(positionOn(follower, topic)).isEqualTo(new CursorPosition(1, 2));
                    assertThat(script.segment(1).state()).isEqualTo(SegmentState.OPEN);
                });
    }

    /** Stops the node, and flips a bit in the position after the first entry, in that term. */
    static void damageCursor(Machine machine, int term) {
        assertThat(machine.shutDown()).isTrue();
        String zeros = "\0".repeat(7);
        ScriptedFaultsTest.flip(machine, zeros + "\1" + zeros + "\1" + zeros + (char) term);
    }

    private CursorPosition positionOn(Machine machine, StoredTopic topic) {
        var position =
                machine.running()
                        .orElseThrow()
                        .store()
                        .cursors()
                        .position(topic)
                        .toCompletableFuture();
        while (!position.isDone()) {
            time.runFor(1);
        }
        return position.join();
    }

    private static Reply get(Script script) {
        return script.clients.insist(new Command.Get(TOPIC));
    }

    private static Reply entry(String value) {
        return new Reply.OkPayload(Buffer.buffer(value));
    }
}
