package io.walrus.node.adapter.verb;

import io.vertx.core.Future;
import io.walrus.metadata.MetadataService;
import io.walrus.node.operation.backup.BackupReads;
import io.walrus.node.operation.topic.TopicChanges;
import io.walrus.node.plane.DataPlane;
import io.walrus.node.plane.ReplyCodecs;
import io.walrus.node.routing.Answer;
import io.walrus.node.routing.Router;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.SegmentStore;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.SetAsideRequest;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.WatchCommand;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;

/**
 * Answers the native verbs of the data plane, other than appends, with their replies. Any thread
 * may call; nothing blocks.
 */
public final class NativeVerbs {

    private final Router router;
    private final DataPlane plane;
    private final MetadataService metadata;
    private final TopicChanges changes;
    private final RequestHandlers handlers;
    private final Losses losses;
    private final SetAsideHandlers setAside;
    private final ClientRequests clients;

    public NativeVerbs(
            Router router,
            DataPlane plane,
            MetadataService metadata,
            TopicChanges changes,
            RequestHandlers handlers,
            Losses losses,
            SegmentStore store) {
        this.router = router;
        this.plane = plane;
        this.metadata = metadata;
        this.changes = changes;
        this.handlers = handlers;
        this.losses = losses;
        this.setAside = new SetAsideHandlers(metadata, store.setAside());
        this.clients = new ClientRequests(router, handlers.longPolls(), metadata);
    }

    /**
     * Answers one request, once, on any thread.
     *
     * @param isPeer whether another node sent it, which names stored partitions instead of topics
     * @param isConnected whether the sender still waits for the reply, asked on any thread
     */
    public void answer(
            Command command, boolean isPeer, BooleanSupplier isConnected, Consumer<Reply> answer) {
        switch (command.verb()) {
            case REGISTER -> confirm(register(((Command.Register) command).topic()), answer);
            case FACTOR ->
                    confirm(
                            Future.fromCompletionStage(
                                    changes.setDefaultReplicas(
                                            ((Command.Factor) command).replicas())),
                            answer);
            case KEEPALL ->
                    confirm(
                            Future.fromCompletionStage(
                                    changes.setDefaultRetention(
                                            RetentionHandlers.rule(
                                                    ((Command.KeepAll) command).rule()))),
                            answer);
            case CATALOG, RESTORE, LOAD, LOADX ->
                    Future.succeededFuture((BackupCommand) command)
                            .compose(request -> Future.fromCompletionStage(backup(request, isPeer)))
                            .otherwise(Refusals::of)
                            .onSuccess(answer::accept);
            case TXINIT ->
                    Answer.of(answer)
                            .completeWith(
                                    ReplyCodecs.VERBATIM,
                                    Future.fromCompletionStage(
                                            handlers.transactions()
                                                    .init((TransactionCommand.Init) command)));
            case TXEND ->
                    Answer.of(answer)
                            .completeWith(
                                    ReplyCodecs.VERBATIM,
                                    Future.fromCompletionStage(
                                            handlers.transactions()
                                                    .end((TransactionCommand.End) command)));
            case TXABORT ->
                    Answer.of(answer)
                            .completeWith(
                                    ReplyCodecs.VERBATIM,
                                    Future.fromCompletionStage(
                                            handlers.transactions()
                                                    .abort((TransactionCommand.Abort) command)));
            case WATCH -> answer.accept(handlers.watches().receive((WatchCommand) command));
            case ASIDE, ASIDEGET, ASIDEDEL ->
                    Answer.of(answer)
                            .completeWith(
                                    ReplyCodecs.VERBATIM,
                                    Future.fromCompletionStage(
                                            setAside.answer((SetAsideRequest) command)));
            case MISSING, GIVEUP -> losses.answer((LossCommand) command, answer);
            default -> {
                if (isPeer) {
                    router.ask((Command.OnTopic) command, true, isConnected, answer);
                } else {
                    clients.ask((Command.OnTopic) command, isConnected, answer);
                }
            }
        }
    }

    /**
     * Answers reads of shared cursors (GET, GETB, PEEK) that one client sent together, in order for
     * each topic, also while one of them waits for a leader.
     *
     * @param isWanted whether the sender still waits for a request, and may have its entries
     * @param answers gets each reply with the index of its request
     */
    public void answerInOrder(
            List<Command.OnTopic> commands,
            Predicate<Command> isWanted,
            ObjIntConsumer<Reply> answers) {
        BiConsumer<Command.OnTopic, Consumer<Reply>> cursor =
                (command, answer) -> clients.ask(command, () -> isWanted.test(command), answer);
        var readsByTopic = new LinkedHashMap<String, OrderedReads>();
        for (int i = 0; i < commands.size(); i++) {
            Command.OnTopic command = commands.get(i);
            readsByTopic
                    .computeIfAbsent(command.topic(), topic -> new OrderedReads(cursor, answers))
                    .add(i, command);
        }
        readsByTopic.values().forEach(OrderedReads::proceed);
    }

    /** A partition cannot be created by its name, but it is no error if it exists. */
    private Future<?> register(String topic) {
        return TopicName.hasPartition(topic)
                ? Future.fromCompletionStage(plane.partitionCount(ClientRequests.storedName(topic)))
                : Future.fromCompletionStage(plane.register(topic));
    }

    private CompletionStage<Reply> backup(BackupCommand command, boolean isPeer) {
        if (command instanceof BackupCommand.Load load) {
            return handlers.restores().load(load, isPeer);
        }
        if (command instanceof BackupCommand.LoadCompacted load) {
            return handlers.restores().load(load, isPeer);
        }
        return command instanceof BackupCommand.Restore step
                ? handlers.restores().step(step, isPeer)
                : BackupReads.catalog(metadata, (BackupCommand.Catalog) command);
    }

    private static void confirm(Future<?> change, Consumer<Reply> answer) {
        change.map(Reply.ok()).otherwise(Refusals::of).onSuccess(answer::accept);
    }
}
