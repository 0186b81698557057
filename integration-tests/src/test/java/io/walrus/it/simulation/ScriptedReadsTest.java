package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.EntryForm;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Reads during which the copy of a segment, or the view of a topic, differs from the metadata. */
final class ScriptedReadsTest {
    private static final String TOPIC = Script.TOPIC;

    private final Timeline time = new Timeline(1, Optional.empty());

    /** A copy may have entries beyond the sealed count, which only the metadata can rule out. */
    @Test
    void queuedReadIsRefusedOnceItsSegmentIsRemoved() {
        Script.run(
                time,
                3,
                script -> {
                    script.append(List.of("a", "b"));
                    Machine follower = script.replicas().get(2);
                    script.clients.insist(new Command.Roll(TOPIC));
                    script.append(List.of("c"));
                    Node node = follower.running().orElseThrow();
                    node.setDiskHangs(true);
                    Future<ReadBatch> queued = read(script, node, CursorPosition.START);
                    script.clients.insist(new RecordCommand.Trim(TOPIC, 2));
                    time.runUntil(
                            () -> node.member().view().topic(TOPIC).orElseThrow().isRemoved(1),
                            60_000);
                    assertThat(queued.isComplete()).isFalse();

                    node.setDiskHangs(false);

                    assertThatThrownBy(() -> script.clients.await(queued))
                            .rootCause()
                            .hasMessageContaining("try again");
                });
    }

    /** In the test above, the files may be deleted first, which also ends the read. */
    @Test
    void queuedReadChecksItsSegmentWhileTheFilesStillExist() {
        Script.run(time, 3, this::readWhileNoLongerHeld);
    }

    private void readWhileNoLongerHeld(Script script) {
        script.append(List.of("a", "b"));
        Node node = script.replicas().get(2).running().orElseThrow();
        script.clients.insist(new Command.Roll(TOPIC));
        script.append(List.of("c"));
        var segment = StoredSegment.of(topicOf(script), 1);
        var sink = EntryCollector.of(EntryForm.PAYLOAD, 10, 1 << 20);
        Runnable requireHeld =
                () -> {
                    throw new IllegalStateException("no longer held");
                };

        var queued = node.store().reads().read(segment, 0, sink, requireHeld).toCompletableFuture();
        assertThat(queued).isNotDone();
        assertThat(time.runUntil(queued::isDone, 60_000)).isTrue();

        assertThatThrownBy(queued::join).hasRootCauseMessage("no longer held");
    }

    /** A search by timestamp remembers what it has found in a whole segment. */
    @Test
    void endOfAShortCopyIsNotTheEndOfTheSegment() {
        Script.run(
                time,
                3,
                script -> {
                    var faults = new LossFaults(script.clients);
                    script.append(List.of("a"));
                    Machine follower = script.replicas().get(2);
                    Machine.Backup early = follower.backUp();
                    script.append(List.of("b"));
                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(500);
                    List<Node> others =
                            script.cluster.serving().stream()
                                    .filter(other -> other.id() != follower.id)
                                    .toList();
                    others.forEach(other -> other.refusePeers(Verb.RAW, ErrorCode.NO_LEADER));
                    faults.putBack(follower, early);
                    Node node = follower.running().orElseThrow();

                    ReadBatch first =
                            script.clients.await(read(script, node, CursorPosition.START));
                    ReadBatch rest = script.clients.await(read(script, node, first.next()));

                    assertThat(first.entries()).map(String::valueOf).containsExactly("a");
                    assertThat(first.stop()).isEqualTo(Stop.LIMIT);
                    assertThat(rest.entries()).map(String::valueOf).containsExactly("b");
                    assertThat(rest.stop()).isEqualTo(Stop.END_OF_SEGMENT);
                });
    }

    @Test
    void readThatMissedARolloverIsNotEmpty() {
        Script.run(
                time,
                3,
                script -> {
                    script.append(List.of("a"));
                    TopicMetadata outdated = topicOf(script);
                    script.clients.insist(new Command.Roll(TOPIC));
                    script.append(List.of("b"));
                    Node node = script.cluster.serving().get(0);

                    Future<ReadBatch> atOldEnd = read(node, outdated, new CursorPosition(1, 1));

                    assertThatThrownBy(() -> script.clients.await(atOldEnd))
                            .rootCause()
                            .hasMessageContaining("sealed during the read");
                });
    }

    private static TopicMetadata topicOf(Script script) {
        return script.cluster.consensus.state().topic(TOPIC).orElseThrow();
    }

    private static Future<ReadBatch> read(Script script, Node node, CursorPosition from) {
        return read(node, topicOf(script), from);
    }

    private static Future<ReadBatch> read(Node node, TopicMetadata topic, CursorPosition from) {
        var sink = EntryCollector.of(EntryForm.PAYLOAD, 10, 1 << 20);
        Promise<ReadBatch> batch = Promise.promise();
        node.process()
                .run(
                        () ->
                                Future.fromCompletionStage(
                                                node.plane()
                                                        .requests()
                                                        .reads()
                                                        .collect(topic, from, sink))
                                        .onComplete(batch));
        return batch.future();
    }
}
