package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.Loss;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.health.HealthReason;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.storage.format.Payloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.HealthStatus;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What readers, writers and groups see of a segment that is missing, given up, or back. */
final class ScriptedLossTest {
    private static final String TOPIC = Script.TOPIC;
    static final String GROUP = "workers";

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void groupWaitsAtAMissingSegmentAndDeliversItWhenItReturns() {
        run(
                (script, faults) -> {
                    Machine only = aloneInSegmentTwo(script, "a", "b");
                    roll(script);
                    createGroupAwayFrom(script, only);
                    Machine.Backup copy = faults.copyOf(only);
                    appendAwayFrom(script, only, "last");
                    faults.replaceDisks(List.of(only));
                    assertThat(take(script)).containsExactly("first");

                    assertThat(refusal(script, takeRequest()).message())
                            .contains("walrus cluster accept-loss orders");

                    faults.putBack(only, copy);
                    assertThat(takeAll(script)).containsExactly("a", "b", "last");
                });
    }

    @Test
    void acceptedLossMovesEveryReaderPastTheSegmentAndCountsIt() {
        run(
                (script, faults) -> {
                    Machine only = aloneInSegmentTwo(script, "a", "b");
                    roll(script);
                    createGroupAwayFrom(script, only);
                    appendAwayFrom(script, only, "last");
                    faults.replaceDisks(List.of(only));
                    assertThat(refusal(script, new LossCommand.GiveUp(TOPIC, 0)).message())
                            .contains("nothing was given up");
                    assertThat(script.segment(2).isGivenUp()).isFalse();

                    faults.acceptLoss(TOPIC);

                    assertThat(script.read(only)).containsExactly("first", "last");
                    assertThat(getAll(script)).containsExactly("first", "last");
                    assertThat(takeAll(script)).containsExactly("first", "last");
                    assertThat(json(script, new GroupCommand.State(TOPIC, GROUP)).getLong("missed"))
                            .isEqualTo(2);
                    assertThat(endOffset(script)).isEqualTo(4);
                    assertThat(refusal(script, new Command.Fetch(TOPIC, 2, 0)).code())
                            .isEqualTo(ErrorCode.GONE);
                });
    }

    @Test
    void timeSearchDoesNotPassOverAMissingSegment() {
        run(
                (script, faults) -> {
                    Machine only = aloneInSegmentTwo(script);
                    long since = NodeProcess.START_MILLIS + time.millis();
                    script.append(List.of("a"));
                    roll(script);
                    appendAwayFrom(script, only, "last");

                    faults.replaceDisks(List.of(only));

                    assertThat(script.clients.insist(new Command.PlaceAt(TOPIC, since)))
                            .isEqualTo(new Reply.Place(2, 0));
                });
    }

    @Test
    void offsetsAreUnknownUntilTheLossOfAnUnsealedSegmentIsAccepted() {
        run(
                (script, faults) -> {
                    Machine only = aloneInSegmentTwo(script, "a", "b");
                    faults.replaceDisks(List.of(only));
                    time.runFor(5_000);

                    assertThat(refusal(script, new RecordCommand.Offsets(TOPIC)).message())
                            .contains("walrus cluster accept-loss orders");
                    assertThat(appendNeedingOffset(script)).isInstanceOf(AppendResult.Failed.class);
                    script.append(List.of("plain"));

                    faults.acceptLoss(TOPIC);

                    assertThat(endOffset(script)).isEqualTo(2);
                    assertThat(appendNeedingOffset(script)).isInstanceOf(AppendResult.Stored.class);
                    assertThat(getAll(script)).containsExactly("first", "plain", "record");
                });
    }

    @Test
    void appendThatNeedsAnOffsetWaitsForAnOrdinaryFailover() {
        runAt(
                FeatureLevel.REPLICAS,
                (script, faults) -> {
                    script.append(List.of("first"));
                    script.replicas().get(0).kill();

                    assertThat(appendNeedingOffset(script)).isInstanceOf(AppendResult.Stored.class);
                    assertThat(script.segment(2).baseOffset()).hasValue(1);
                });
    }

    @Test
    void removedNodeThatReturnsChangesNoOffsetAndKeepsItsEntries() {
        run(
                (script, faults) -> {
                    Machine only = aloneInSegmentTwo(script, "a", "b");
                    faults.removeByForce(only);
                    script.append(List.of("later"));
                    assertThat(endOffset(script)).isEqualTo(2);
                    assertThat(refusal(script, new Command.Get(TOPIC)).code())
                            .isEqualTo(ErrorCode.GONE);
                    var verdict = script.cluster.serving().get(0).health().verdict();
                    assertThat(verdict.status()).isEqualTo(HealthStatus.FAILING);
                    assertThat(verdict.reasons())
                            .extracting(HealthReason::code)
                            .contains(HealthCode.SEGMENTS_GIVEN_UP);

                    faults.rejoin(only);
                    time.runFor(15_000);

                    assertThat(endOffset(script)).isEqualTo(2);
                    assertThat(script.clients.insist(new Command.Fetch(TOPIC, 2, 1)))
                            .isEqualTo(new Reply.Fetched(2, Buffer.buffer("b")));
                });
    }

    @Test
    void readReportsAnUnsealedSegmentOfARemovedNodeWhileAGroupContinues() {
        run(
                (script, faults) -> {
                    Machine only = aloneInSegmentTwo(script, "a", "b");
                    createGroupAwayFrom(script, only);
                    faults.removeByForce(only);
                    script.append(List.of("later"));

                    for (Command read :
                            List.of(
                                    new Command.Read(TOPIC, 1, 1, 1_000),
                                    new Command.Read(TOPIC, 2, 1, 1_000),
                                    new RecordCommand.Read(TOPIC, 2, 0, 1_000),
                                    new Command.Wait(TOPIC, 2, 0, 0))) {
                        assertThat(refusal(script, read).code()).isEqualTo(ErrorCode.GONE);
                    }
                    assertThat(takeAll(script)).containsExactly("first", "later");

                    faults.acceptLoss(TOPIC);

                    assertThat(script.read(script.cluster.machine(only.id % 3 + 1)))
                            .containsExactly("first", "later");
                });
    }

    @Test
    void skipAfterAForcedRemovalRepeatsNoEntry() {
        run(
                (script, faults) -> {
                    Machine only = aloneInSegmentTwo(script, "a");
                    assertThat(getAll(script)).containsExactly("first", "a");
                    faults.removeByForce(only);
                    script.append(List.of("later"));

                    assertThat(script.clients.insist(new Command.Skip(TOPIC, 0, 0)))
                            .isEqualTo(new Reply.Place(3, 0));

                    assertThat(getAll(script)).containsExactly("later");
                });
    }

    @Test
    void removedNodeThatReturnsBringsItsSealedSegmentBack() {
        run(
                (script, faults) -> {
                    Machine only = aloneInSegmentTwo(script, "a", "b");
                    roll(script);
                    faults.removeByForce(only);
                    assertThat(script.segment(2).isGivenUp()).isTrue();

                    faults.rejoin(only);
                    time.runFor(3_000);

                    assertThat(script.read(only)).containsExactly("first", "a", "b");
                });
    }

    @Test
    void removalByAnEarlierReleaseKeepsTheOffsetsThatItReported() {
        runAt(
                FeatureLevel.REPLICAS,
                (script, faults) -> {
                    Machine only = aloneInSegmentTwo(script, "a", "b");
                    only.kill();
                    time.runFor(4_000);
                    script.expel(only);
                    time.runFor(3_000);

                    faults.rejoin(only);
                    time.runFor(3_000);

                    assertThat(endOffset(script)).isEqualTo(1);
                    assertThat(script.cluster.consensus.state().featureLevel())
                            .isLessThan(FeatureLevel.RECOVERY);
                });
    }

    @Test
    void forcedRemovalBeforeAnUpgradeStillGivesUpItsSegments() {
        runAt(
                FeatureLevel.OPERATIONS,
                (script, faults) -> {
                    Machine only = aloneInSegmentTwo(script, "a", "b");
                    roll(script);

                    faults.removeByForce(only);

                    assertThat(script.segment(2).loss()).isEqualTo(Loss.GIVEN_UP);
                });
    }

    @Test
    void clusterWithAnOlderMemberGetsItsOffsetsBackAndNamesWhatHasToWait() {
        runAt(
                FeatureLevel.OPERATIONS,
                (script, faults) -> {
                    script.cluster.consensus.limitFeatureLevel(FeatureLevel.OPERATIONS);
                    Machine only = aloneInSegmentTwo(script, "a", "b");
                    roll(script);
                    for (String entry : List.of("c", "d")) {
                        script.append(List.of(entry));
                        roll(script);
                    }
                    assertThat(script.replicas()).containsExactly(only);
                    script.append(List.of("unsealed"));
                    faults.removeByForce(only);
                    assertThat(endOffset(script)).isEqualTo(5);

                    Reply.Err refusal = refusal(script, new LossCommand.GiveUp(TOPIC, 1));

                    assertThat(refusal.code()).isEqualTo(ErrorCode.UNSUPPORTED);
                    assertThat(refusal.message()).contains("walrus cluster upgrade");
                    script.cluster.consensus.limitFeatureLevel(FeatureLevel.NEWEST);
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    assertThat(faults.acceptLoss(TOPIC)).isEqualTo(1);
                    assertThat(getAll(script)).containsExactly("first", "c", "d");
                });
    }

    @ParameterizedTest
    @EnumSource(LossFaults.Joining.class)
    void recoveredFollowerSealsWhatItHoldsWheneverThePeersJoin(LossFaults.Joining joining) {
        run(
                (script, faults) -> {
                    script.append(List.of("a", "b"));
                    Machine follower = script.replicas().get(1);

                    faults.recover(follower, joining);

                    assertThat(endOffset(script)).isEqualTo(2);
                    assertThat(getAll(script)).containsExactly("a", "b");
                    new Convergence(script.cluster).await();
                });
    }

    @Test
    void groupWithoutItsStateRestartsAtTheOldestEntry() {
        run(
                (script, faults) -> {
                    script.append(List.of("a", "b"));
                    loseStateOfNewGroup(
                            script, faults, new GroupCommand.Set(TOPIC, GROUP, 1, 1, 3, "dead"));
                    assertThat(refusal(script, takeRequest()).message())
                            .contains("walrus cluster accept-loss orders");

                    faults.acceptLoss(TOPIC);

                    assertThat(takeAll(script)).containsExactly("a", "b");
                    assertThat(
                                    json(script, new GroupCommand.State(TOPIC, GROUP))
                                            .getInteger("max_deliveries"))
                            .isZero();
                });
    }

    @Test
    void restartedGroupTakesItsSettingsFromAnotherPartition() {
        run(
                (script, faults) -> {
                    script.clients.insist(new RecordCommand.Partitions(TOPIC, 2));
                    script.clients.insist(
                            new GroupCommand.SetByKey(
                                    new GroupCommand.Set(TOPIC + "@1", GROUP, 1, 0, 3, "dead")));
                    loseStateOfNewGroup(
                            script,
                            faults,
                            new GroupCommand.SetByKey(
                                    new GroupCommand.Set(TOPIC, GROUP, 1, 0, 3, "dead")));

                    faults.acceptLoss(TOPIC);

                    JsonObject state = json(script, new GroupCommand.State(TOPIC, GROUP));
                    assertThat(state.getInteger("max_deliveries")).isEqualTo(3);
                    assertThat(state.getBoolean("by_key")).isTrue();
                });
    }

    private void run(BiConsumer<Script, LossFaults> steps) {
        runAt(FeatureLevel.RECOVERY, steps);
    }

    private void runAt(int level, BiConsumer<Script, LossFaults> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(level);
                    steps.accept(script, new LossFaults(script.clients));
                });
    }

    /** Appends "first" to a replicated segment, and the entries to one that a single node holds. */
    private Machine aloneInSegmentTwo(Script script, String... entries) {
        script.append(List.of("first"));
        Machine next = script.cluster.machine(script.replicas().get(0).id % 3 + 1);
        script.clients.insist(new Command.Replicas(TOPIC, 1));
        roll(script);
        script.append(List.of(entries));
        assertThat(script.segment(2).replicas()).containsExactly(next.id);
        return next;
    }

    private void appendAwayFrom(Script script, Machine doomed, String entry) {
        assertThat(script.replicas()).doesNotContain(doomed);
        script.append(List.of(entry));
    }

    private void createGroupAwayFrom(Script script, Machine doomed) {
        script.clients.insist(new GroupCommand.Set(TOPIC, GROUP, 1, 0, 0, "dead"));
        if (stateOf(script).lastSegment().leaderNode() == doomed.id) {
            doomed.running().orElseThrow().plane().rollOver(StoredSegment.of(stateOf(script), 1));
            time.runFor(2_000);
        }
        assertThat(stateOf(script).lastSegment().replicas()).doesNotContain(doomed.id);
    }

    /** Only the group's state has a single replica. */
    private void loseStateOfNewGroup(Script script, LossFaults faults, Command create) {
        setDefaultReplicas(script, 1);
        script.clients.insist(create);
        Machine coordinator = script.cluster.machine(stateOf(script).lastSegment().leaderNode());
        setDefaultReplicas(script, 3);
        faults.replaceDisks(List.of(coordinator));
    }

    private void setDefaultReplicas(Script script, int replicas) {
        script.cluster
                .serving()
                .get(0)
                .plane()
                .verbs()
                .answer(new Command.Factor(replicas), false, () -> true, reply -> {});
        time.runFor(20);
    }

    private static TopicMetadata stateOf(Script script) {
        return topic(script, new GroupTopic(topic(script, TOPIC).id(), GROUP).name());
    }

    private static TopicMetadata topic(Script script, String name) {
        return script.cluster.consensus.state().topic(name).orElseThrow();
    }

    private void roll(Script script) {
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(200);
    }

    private AppendResult appendNeedingOffset(Script script) {
        var record = Payloads.copyOf(RecordFormat.encode(TopicRecord.of(Buffer.buffer("record"))));
        var request =
                AppendRequest.ofRecords(List.of(record), ProducerSequence.NONE, 0).needingOffset();
        var result = new CompletableFuture<AppendResult>();
        script.cluster
                .serving()
                .get(0)
                .plane()
                .requests()
                .dataPlane()
                .append(TOPIC, request, (count, outcome) -> result.complete(outcome));
        return script.clients.await(Future.fromCompletionStage(result));
    }

    private static GroupCommand.Take takeRequest() {
        return new GroupCommand.Take(TOPIC, GROUP, 100, 1 << 16, 600_000, 0);
    }

    private static List<String> take(Script script) {
        return script.clients.insist(takeRequest()) instanceof Reply.Entries taken
                ? taken.entries().stream()
                        .map(entry -> Receipt.payloadOf(entry).toString())
                        .toList()
                : List.of();
    }

    static List<String> takeAll(Script script) {
        List<String> all = new ArrayList<>();
        for (List<String> some = take(script); !some.isEmpty(); some = take(script)) {
            all.addAll(some);
        }
        return all;
    }

    static List<String> getAll(Script script) {
        List<String> all = new ArrayList<>();
        while (script.clients.insist(new Command.Get(TOPIC)) instanceof Reply.OkPayload entry) {
            all.add(entry.payload().toString());
        }
        return all;
    }

    private static long endOffset(Script script) {
        return json(script, new RecordCommand.Offsets(TOPIC)).getLong("end");
    }

    private static JsonObject json(Script script, Command request) {
        return new JsonObject(((Reply.Json) script.clients.insist(request)).text());
    }

    /** Waits longer than a client does, because a node retries a request before it refuses it. */
    private static Reply.Err refusal(Script script, Command request) {
        var reply = new CompletableFuture<Reply>();
        script.cluster.serving().get(0).serve(request, false, reply::complete);
        Reply answer = script.clients.await(Future.fromCompletionStage(reply));
        assertThat(answer).isInstanceOf(Reply.Err.class);
        return (Reply.Err) answer;
    }
}
