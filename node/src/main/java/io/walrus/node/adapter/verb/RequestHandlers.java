package io.walrus.node.adapter.verb;

import io.walrus.node.routing.PeerCall;
import io.walrus.node.routing.ReplyCodec;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.routing.Router;
import io.walrus.node.task.Requester;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Routes each request about one partition to the handler of its verb. Any thread; nothing blocks.
 */
public final class RequestHandlers {

    private final Router router;
    private final VerbTable table;

    public RequestHandlers(Router router, VerbTable table) {
        this.router = router;
        this.table = table;
    }

    /** Answers a connection's request; see {@link Router#ask}. */
    public void ask(
            Command.OnTopic command,
            boolean isForwarded,
            Requester requester,
            Consumer<Reply> answer) {
        router.ask(command, table.routeOf(command.verb()), isForwarded, requester, answer);
    }

    /** Answers one part of a request that covers several partitions. */
    <T> CompletionStage<T> call(Command.OnTopic command, ReplyCodec<T> codec) {
        return call(command, codec, () -> true);
    }

    <T> CompletionStage<T> call(Command.OnTopic command, ReplyCodec<T> codec, Requester requester) {
        return router.call(
                new PeerCall<>(command, codec), table.routeOf(command.verb()), requester);
    }

    void run(RoutedRequest request) {
        router.attempt(request, table.routeOf(request.verb()));
    }

    VerbTable table() {
        return table;
    }
}
