package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;

/**
 * Brings replies of a transport that completes anywhere back to the context of each caller, and
 * closes it with the verticle that it was made in.
 */
final class CallerContextTransport implements CommandTransport {

    private final CommandTransport transport;
    private final Context ownContext;
    private final UndeployHook verticleEnd;
    private final ClientMetrics metrics;

    CallerContextTransport(
            Vertx vertx, CommandTransport transport, Object client, ClientMetrics metrics) {
        this.metrics = metrics;
        this.transport = transport;
        this.ownContext = Contexts.eventLoopOf(vertx.getOrCreateContext());
        this.verticleEnd = UndeployHook.ofClient(ownContext, client, transport::close);
    }

    @Override
    public Future<Reply> send(Command command) {
        return here(command, false, transport.send(command));
    }

    @Override
    public Future<Reply> resend(Command command) {
        return here(command, false, transport.resend(command));
    }

    @Override
    public Future<Reply> sendApart(Command.Wait command) {
        return here(command, true, transport.sendApart(command));
    }

    @Override
    public Future<Reply> sendApart(GroupCommand.Take command) {
        return here(command, true, transport.sendApart(command));
    }

    @Override
    public Future<Reply> sendApart(Command.Wait wait, Command.Read read) {
        return here(read, true, transport.sendApart(wait, read));
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand command) {
        return here(command, true, transport.sendApart(command));
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand wait, PinnedCommand read) {
        return here(read, true, transport.sendApart(wait, read));
    }

    @Override
    public Future<Void> close() {
        verticleEnd.cancel();
        return Contexts.closingOnCaller(transport.close());
    }

    private Future<Reply> here(Command command, boolean isLongPoll, Future<Reply> elsewhere) {
        return Contexts.on(
                Contexts.currentOr(ownContext),
                Measurements.request(metrics, command, isLongPoll, elsewhere));
    }
}
