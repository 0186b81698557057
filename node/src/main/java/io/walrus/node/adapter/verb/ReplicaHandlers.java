package io.walrus.node.adapter.verb;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.wait.Waiters;
import io.walrus.node.operation.wait.Watches;
import io.walrus.node.routing.Call;
import io.walrus.node.segment.replica.ReplicaRequests;
import io.walrus.protocol.Command;
import io.walrus.protocol.GenerationCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;

/** Answers the verbs between the replicas of a segment. Their senders retry them. */
public final class ReplicaHandlers implements VerbTable.Feature {

    private final ReplicaRequests replicas;
    private final Waiters waiters;
    private final Watches watches;

    public ReplicaHandlers(ReplicaRequests replicas, Waiters waiters, Watches watches) {
        this.replicas = replicas;
        this.waiters = waiters;
        this.watches = watches;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.routed(Command.Store.class, this::store);
        verbs.routed(
                Command.StoreCursor.class,
                (topic, it, call) -> replicas.moveCursor(topic, it, call::complete));
        verbs.routed(
                Command.Fence.class,
                (topic, it, call) -> replicas.fence(topic, it, call::complete));
        verbs.routed(
                Command.Copy.class, (topic, it, call) -> replicas.copy(topic, it, call::complete));
        verbs.routed(
                GenerationCommand.Copy.class,
                (topic, it, call) -> replicas.generation(topic, it, call::complete));
        verbs.routed(
                GenerationCommand.Blocks.class,
                (topic, it, call) -> replicas.generation(topic, it, call::complete));
        verbs.routed(
                Command.Raw.class, (topic, it, call) -> replicas.raw(topic, it, call::complete));
        verbs.routed(
                RecordCommand.Producers.class,
                (topic, it, call) -> replicas.producers(topic, it, call::complete));
    }

    private void store(TopicMetadata topic, Command.Store store, Call<Reply> call) {
        replicas.store(topic, store, call.request().answer());
        if (waiters.isAwaited(Waiters.Event.WORK, store.topic())) {
            watches.watch(
                    topic.lastSegment().leaderNode(),
                    store.topic(),
                    store.segment(),
                    store.offset());
        }
    }
}
