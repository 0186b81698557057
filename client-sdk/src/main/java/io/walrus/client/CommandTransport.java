package io.walrus.client;

import io.vertx.core.Future;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;

/**
 * Carries commands from a client to a server: a TCP connection, or a node in the same process.
 *
 * <p>Called from any thread. Commands of one calling thread are carried out in the order of the
 * calls.
 */
public interface CommandTransport {

    /**
     * Sends one command.
     *
     * <p>Completes with the reply, a {@link Reply.Err} included, on any thread; fails with a {@link
     * WalrusClientException} when there is no reply. Payload buffers belong to the transport until
     * then.
     */
    Future<Reply> send(Command command);

    /**
     * Sends a command whose reply may take long by design, so that no other reply waits behind it;
     * else like {@link #send}. Closing does not wait for it.
     */
    default Future<Reply> sendApart(Command.Wait command) {
        return send(command);
    }

    /** Likewise for workers that wait for entries of a group. */
    default Future<Reply> sendApart(GroupCommand.Take command) {
        return send(command);
    }

    /**
     * Sends a WAIT apart and the READ of the same place; completes with the READ's reply, or with
     * the WAIT's error.
     */
    default Future<Reply> sendApart(Command.Wait wait, Command.Read read) {
        return sendApart(wait)
                .compose(
                        waited ->
                                waited instanceof Reply.Err
                                        ? Future.succeededFuture(waited)
                                        : send(read));
    }

    /**
     * Sends a WAIT or TAKE that names its topic by id. The default waits through one of the other
     * methods, without the ids, so it does not notice a deletion during the wait.
     */
    default Future<Reply> sendApart(PinnedCommand command) {
        if (command.request() instanceof GroupCommand.Take take) {
            return send(new PinnedCommand(
                            command.topicId(), command.groupId(), take.withoutWaiting()))
                    .compose(
                            reply ->
                                    reply instanceof Reply.Empty
                                            ? sendApart(take)
                                            : Future.succeededFuture(reply));
        }
        return command.request() instanceof Command.Wait wait ? sendApart(wait) : send(command);
    }

    /** Sends a WAIT apart and the READ of the same place, both naming their topic by id. */
    default Future<Reply> sendApart(PinnedCommand wait, PinnedCommand read) {
        return sendApart(wait)
                .compose(
                        waited ->
                                waited instanceof Reply.Err
                                        ? Future.succeededFuture(waited)
                                        : send(read));
    }

    /**
     * Closes the transport: accepts nothing more, lets what it accepted finish, frees what it
     * holds.
     */
    Future<Void> close();
}
