package io.walrus.node.adapter.verb;

import io.walrus.metadata.MetadataService;
import io.walrus.node.routing.Router;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;

/**
 * Answers the native verbs of the data plane, other than appends, with their replies. Any thread
 * may call; nothing blocks.
 */
public final class NativeVerbs {

    private final Router router;
    private final VerbTable table;
    private final ClientRequests clients;

    public NativeVerbs(
            Router router,
            MetadataService metadata,
            VerbTable table,
            WaitHandlers waits,
            WholeTopicTakes takes) {
        this.router = router;
        this.table = table;
        this.clients = new ClientRequests(router, waits, takes, metadata);
    }

    /**
     * Answers one request, once, on any thread.
     *
     * @param isPeer whether another node sent it, which names stored partitions instead of topics
     */
    public void answer(
            Command command, boolean isPeer, Requester requester, Consumer<Reply> answer) {
        VerbTable.Unrouted unrouted = table.unroutedHandlerOf(command.verb());
        if (unrouted != null) {
            Stages.onComplete(
                    CompletableFuture.completedStage(command)
                            .thenCompose(sent -> unrouted.answer(sent, isPeer, requester)),
                    answer,
                    failure -> answer.accept(Refusals.of(failure)));
        } else if (isPeer) {
            router.ask((Command.OnTopic) command, true, requester, answer);
        } else {
            clients.ask((Command.OnTopic) command, requester, answer);
        }
    }

    /**
     * The byte limit of a pipelined read; 1 if it asks for one entry, and 0 if it needs no
     * reservation.
     */
    public int bytesAskedBy(Request request) {
        // Successive GETs are served as one request, so they need no reservation each.
        return request instanceof Command command && command.verb() != Verb.GET
                ? router.routes().of(command.verb()).size().askedBy(command.unpinned())
                : 0;
    }

    /** Returns whether the reply to a request may hold entries. */
    public boolean returnsEntries(Request request) {
        return bytesAskedBy(request) > 0
                || (request instanceof Command command
                        && (command.verb() == Verb.GET || command.verb() == Verb.ASIDEGET));
    }

    /**
     * Lowers the byte limit of a read without prefixes, and returns any other request unchanged.
     */
    public Request limited(Request request, int bytesMax) {

        return request instanceof Command.OnTopic read
                ? router.routes().of(read.verb()).size().limit(read, bytesMax)
                : request;
    }

    /**
     * Answers reads of shared cursors (GET, GETB, PEEK) that one client sent together, in order for
     * each topic, also while one of them waits for a leader.
     *
     * @param requesters returns the sender of a request
     * @param answers gets each reply with the index of its request
     */
    public void answerInOrder(
            List<Command.OnTopic> commands,
            Function<Command, Requester> requesters,
            ObjIntConsumer<Reply> answers) {
        BiConsumer<Command.OnTopic, Consumer<Reply>> cursor =
                (command, answer) -> clients.ask(command, requesters.apply(command), answer);
        var readsByTopic = new LinkedHashMap<String, OrderedReads>();
        for (int i = 0; i < commands.size(); i++) {
            Command.OnTopic command = commands.get(i);
            readsByTopic
                    .computeIfAbsent(command.topic(), topic -> new OrderedReads(cursor, answers))
                    .add(i, command);
        }
        readsByTopic.values().forEach(OrderedReads::proceed);
    }
}
