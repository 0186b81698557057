package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Conditional appends under chosen faults. Each batch has one record, which names its producer. */
final class ScriptedConditionsTest {

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void oneRacerWinsInEachSegmentAndResendsGetTheSameVerdict() {
        run(
                script -> {
                    for (int segment = 1; segment <= 3; segment++) {
                        var replies = new ArrayList<Future<Reply>>();
                        for (Machine through : script.cluster.machines) {
                            replies.add(
                                    script.clients
                                            .connect(through)
                                            .send(
                                                    append(
                                                            segment,
                                                            10L * segment + through.id,
                                                            segment - 1)));
                        }
                        List<String> verdicts =
                                replies.stream()
                                        .map(script.clients::await)
                                        .map(reply -> verdict(reply))
                                        .toList();
                        assertThat(verdicts)
                                .containsExactlyInAnyOrder(
                                        "stored " + segment + ":0",
                                        "end " + segment,
                                        "end " + segment);
                        assertResends(script, segment, segment, verdicts);
                        if (segment == 2) {
                            Machine leader = leader(script);
                            leader.cutPower();
                            time.runFor(4_000);
                            leader.start();
                            new Convergence(script.cluster).await();
                        } else {
                            roll(script);
                        }
                        assertResends(script, segment, segment + 1, verdicts);
                    }
                    assertThat(script.read(leader(script))).hasSize(3);
                });
    }

    private static void assertResends(
            Script script, int round, int segment, List<String> verdicts) {
        assertThat(script.cluster.machines)
                .map(racer -> send(script, append(segment, 10L * round + racer.id, round - 1)))
                .isEqualTo(verdicts);
    }

    @Test
    void appendsThatWaitTogetherAreComparedOneByOne() {
        run(
                script -> {
                    Node leader = leader(script).running().orElseThrow();
                    var verdicts = new ArrayList<String>();
                    Consumer<Reply> collect = reply -> verdicts.add(verdict(reply));
                    var ordinary =
                            new RecordCommand.Append(TOPIC, 1, 6, 0, append(1, 6, 0).entries());
                    leader.serveAppends(
                            List.of(ordinary, append(1, 7, 0), append(1, 8, 1), append(1, 9, 1)),
                            false,
                            List.of(collect, collect, collect, collect));
                    time.runFor(500);
                    assertThat(verdicts)
                            .containsExactly("stored 1:0", "end 1", "stored 1:1", "end 2");
                });
    }

    @Test
    void nobodyLosesToAWriteThatIsLost() {
        run(
                script -> {
                    script.append(List.of("first"));
                    Machine former = leader(script);
                    for (Machine other : script.cluster.machines) {
                        script.cluster.network.cut(former.id, other.id, true);
                        script.cluster.network.cut(other.id, former.id, true);
                    }
                    var verdicts = new ArrayList<String>();
                    for (int producer : List.of(7, 8)) {
                        former.running()
                                .orElseThrow()
                                .serve(
                                        append(1, producer, 1),
                                        false,
                                        reply -> verdicts.add(verdict(reply)));
                    }
                    time.runFor(5_000);
                    script.cluster.network.heal();
                    new Convergence(script.cluster).await();

                    assertThat(verdicts).containsExactly("NO_LEADER", "NO_LEADER");
                    assertThat(send(script, append(2, 8, 1))).isEqualTo("stored 2:0");
                    assertThat(script.read(former)).containsExactly("first", "8");
                });
    }

    @Test
    void delayedAttemptIsNotStoredWhenThePartitionReachesItsOffset() {
        run(
                script -> {
                    Command premature = append(1, 7, 1);
                    assertThat(send(script, premature)).isEqualTo("end 0");
                    script.append(List.of("first"));
                    assertThat(send(script, premature)).isEqualTo("end 0");
                    roll(script);
                    assertThat(send(script, premature)).isEqualTo("NO_LEADER");
                    assertThat(script.read(leader(script))).containsExactly("first");
                });
    }

    @Test
    void lostRacesLeaveNoStateAndUseNoSequenceNumber() {
        run(
                script -> {
                    script.append(List.of("first"));
                    assertThat(send(script, append(1, 7, 0))).isEqualTo("end 1");
                    var writer =
                            leader(script)
                                    .running()
                                    .orElseThrow()
                                    .store()
                                    .writers()
                                    .find(StoredSegment.of(script.topic(), 1));
                    var producers = Objects.requireNonNull(writer).producers();
                    assertThat(producers.essentialBytes() + producers.reclaimableBytes()).isZero();
                    assertThat(send(script, append(1, 7, 1))).isEqualTo("stored 1:1");
                });
    }

    @Test
    void tooManyOffsetsBeyondTheEndRollTheSegmentOver() {
        run(
                script -> {
                    for (int producer = 1; producer <= 1_000; producer++) {
                        send(script, append(1, producer, 5));
                    }
                    time.runFor(500);
                    assertThat(send(script, append(2, 7, 0))).isEqualTo("stored 2:0");
                });
    }

    @Test
    void nothingIsDecidedWhileAnEarlierSegmentIsSealing() {
        run(
                script -> {
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    script.append(List.of("first"));
                    roll(script);
                    script.append(List.of("second"));
                    Machine only = leader(script);
                    only.kill();
                    time.runFor(4_000);
                    for (int expected = 0; expected <= 2; expected++) {
                        assertThat(send(script, append(3, 7, expected))).isEqualTo("NO_LEADER");
                    }
                    only.start();
                    time.runFor(4_000);
                    assertThat(send(script, append(3, 7, 2))).isEqualTo("stored 3:0");
                });
    }

    @Test
    void endCountsOpenRecordsMarkersAndTrimmedEntries() {
        run(
                script -> {
                    var transaction = new ScriptedProducer(script, "shop");
                    transaction.append(TOPIC, "aborted");
                    assertThat(send(script, append(1, 7, 0))).isEqualTo("end 1");
                    assertThat(send(script, append(1, 7, 1))).isEqualTo("stored 1:1");
                    transaction.abort();
                    time.runFor(500);
                    assertThat(send(script, append(1, 8, 2))).isEqualTo("end 3");
                    roll(script);
                    script.clients.insist(new RecordCommand.Trim(TOPIC, 3));
                    time.runFor(3_000);
                    assertThat(send(script, append(2, 8, 0))).isEqualTo("end 3");
                    assertThat(send(script, append(2, 8, 3))).isEqualTo("stored 2:0");
                });
    }

    @Test
    void olderLeaderStoresNothing() {
        run(
                script -> {
                    leader(script)
                            .running()
                            .orElseThrow()
                            .refuseFromPeers(Set.of(Verb.APPENDIF, Verb.APPENDK));
                    for (Command append : List.of(append(1, 7, 0), onKey(1, 8, "a", 0))) {
                        Future<Reply> reply =
                                script.clients.connect(script.replicas().get(1)).send(append);
                        assertThat(verdict(script.clients.await(reply))).isEqualTo("NO_COMMAND");
                    }
                    assertThat(script.read(leader(script))).isEmpty();
                });
    }

    @Test
    void everyKindOfRecordChangesItsOwnKeyAndNoOther() {
        run(
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    time.runFor(500);
                    assertThat(send(script, onKey(1, 7, "conditional", 0))).isEqualTo("stored 1:0");
                    TopicRecord tombstone =
                            TopicRecord.of((Buffer) null).withKey(Buffer.buffer("deleted"));
                    script.clients.insist(
                            new RecordCommand.Append(
                                    TOPIC, 0, 0, 0, List.of(RecordFormat.encode(tombstone))));
                    script.clients.insist(
                            KeyRaces.wholeBatch(TopicRecord.of("whole", "x".repeat(30_000))));
                    var transaction = new ScriptedProducer(script, "shop");
                    transaction.append(TOPIC, TopicRecord.of("open", "x"));
                    script.append(List.of("plain"));

                    List<String> keys = List.of("conditional", "deleted", "whole", "open");
                    for (int at = 0; at < keys.size(); at++) {
                        assertThat(send(script, onKey(1, 10 + at, keys.get(at), at)))
                                .isEqualTo("end " + (5 + at));
                        assertThat(send(script, onKey(1, 10 + at, keys.get(at), at + 1)))
                                .isEqualTo("stored 1:" + (5 + at));
                    }
                    assertThat(send(script, onKey(1, 8, "new", 0))).isEqualTo("stored 1:9");
                    transaction.abort();
                });
    }

    @Test
    void verdictsOnAKeySurviveResendsRolloversAndGrowth() {
        run(
                script -> {
                    Command premature = onKey(1, 6, "b", 1);
                    assertThat(send(script, premature)).isEqualTo("end 0");
                    for (int attempt = 0; attempt < 2; attempt++) {
                        assertThat(send(script, onKey(1, 7, "a", 0))).isEqualTo("stored 1:0");
                    }
                    assertThat(send(script, premature)).isEqualTo("end 0");

                    roll(script);
                    assertThat(send(script, onKey(2, 7, "a", 0))).isEqualTo("stored 1:0");
                    assertThat(send(script, onKey(2, 8, "a", 0))).isEqualTo("end 1");
                    assertThat(send(script, onKey(2, 8, "a", 1))).isEqualTo("stored 2:1");

                    script.clients.insist(new RecordCommand.Partitions(TOPIC, 2));
                    time.runFor(500);
                    assertThat(send(script, onKey(2, 8, "a", 1))).isEqualTo("stored 2:1");
                    assertThat(send(script, onKey(2, 9, "a", 2))).isEqualTo("end 2");
                });
    }

    /** Another client may continue the key in a new partition as soon as it has this end. */
    @Test
    void settledEndIncludesAnAppendThatWasInFlightWhenTheTopicGrew() {
        run(
                script -> {
                    assertThat(send(script, onKey(1, 7, "a", 0))).isEqualTo("stored 1:0");
                    List<Runnable> releases =
                            script.cluster.serving().stream()
                                    .map(node -> node.holdPeerReplies(Verb.STORE))
                                    .toList();
                    Future<Reply> append =
                            script.clients.connect(leader(script)).send(onKey(1, 8, "a", 1));
                    time.runFor(50);
                    script.clients.insist(new RecordCommand.Partitions(TOPIC, 2));
                    Future<Reply> settled =
                            script.clients.connect().send(new RecordCommand.Settle(TOPIC, 2));
                    time.runFor(100);
                    assertThat(append.isComplete()).isFalse();

                    releases.forEach(Runnable::run);
                    assertThat(script.clients.await(settled))
                            .isEqualTo(new Reply.Json("{\"start\":0,\"end\":2}"));
                    assertThat(send(script, onKey(1, 9, "a", 2))).isEqualTo("end 2");
                    assertThat(send(script, new RecordCommand.Settle(TOPIC, 3)))
                            .isEqualTo("BAD_REQUEST");
                });
    }

    /** The sender believes that the topic has one partition. */
    private static Command onKey(int segment, long producer, String key, long since) {
        return new RecordCommand.AppendIfUnchanged(
                TOPIC + "@0",
                segment,
                producer,
                0,
                1,
                since,
                List.of(RecordFormat.encode(TopicRecord.of(key, "" + producer))));
    }

    private void run(Consumer<Script> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    steps.accept(script);
                });
    }

    private void roll(Script script) {
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(200);
    }

    private static Machine leader(Script script) {
        return script.replicas().get(0);
    }

    private static Command append(int segment, long producer, long expected) {
        return new RecordCommand.AppendIf(
                TOPIC,
                segment,
                producer,
                0,
                expected,
                List.of(RecordFormat.encode(TopicRecord.of("key", "" + producer))));
    }

    private static String send(Script script, Command append) {
        return verdict(script.clients.await(script.clients.connect(leader(script)).send(append)));
    }

    private static String verdict(Reply reply) {
        if (reply instanceof Reply.Place place) {
            return "stored " + place.segment() + ":" + place.offset();
        }
        var err = (Reply.Err) reply;
        OptionalLong end = RecordCommand.AppendIf.endIn(err);
        return end.isPresent() ? "end " + end.getAsLong() : err.code().name();
    }
}
