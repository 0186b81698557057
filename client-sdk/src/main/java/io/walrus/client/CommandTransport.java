package io.walrus.client;

import io.vertx.core.Future;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;

/**
 * Carries commands from a client to a server, either over TCP or to a node in the same process.
 *
 * <p>Implementations must accept calls from any thread, and must execute the commands from one
 * thread in the order of the calls.
 */
public interface CommandTransport {

    /**
     * Sends a command. The caller must not modify its payload buffers until the future completes.
     *
     * @return a future that completes on any thread with the reply, which may be a {@link
     *     Reply.Err}. It fails with a {@link WalrusClientException} if there is no reply.
     */
    Future<Reply> send(Command command);

    /**
     * Repeats a command that has failed and may wait at the server again. It does not delay the
     * commands of {@link #send}, and has no order among them. The default implementation just calls
     * {@link #send}.
     */
    default Future<Reply> resend(Command command) {
        return send(command);
    }

    /**
     * Sends a WAIT like {@link #send}, but so that it does not delay the replies to other commands.
     * {@link #close} does not wait for it. The default implementation just calls {@link #send}.
     */
    default Future<Reply> sendApart(Command.Wait command) {
        return send(command);
    }

    /** Sends a TAKE that waits for entries, in the same way as {@link #sendApart(Command.Wait)}. */
    default Future<Reply> sendApart(GroupCommand.Take command) {
        return send(command);
    }

    /**
     * Sends a WAIT that does not delay other commands, followed by a READ of the same place.
     *
     * @return a future with the reply to the READ, or with the error reply to the WAIT
     */
    default Future<Reply> sendApart(Command.Wait wait, Command.Read read) {
        return readAfter(sendApart(wait), read);
    }

    /**
     * Sends a WAIT, WAITANY, TAKE, TAKER or TAKEANY that identifies its topic by id. The default
     * implementation waits through one of the other overloads, without the ids, so it does not
     * detect a deletion during the wait. For a TAKER, it just calls {@link #send}, and it refuses
     * WAITANY and TAKEANY as unsupported.
     */
    default Future<Reply> sendApart(PinnedCommand command) {
        if (command.verb() == Verb.WAITANY || command.verb() == Verb.TAKEANY) {
            return Future.succeededFuture(
                    new Reply.Err(
                            ErrorCode.UNSUPPORTED,
                            "this transport does not support " + command.verb()));
        }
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

    /**
     * Sends a WAIT and a READ like {@link #sendApart(Command.Wait, Command.Read)}, but both
     * identify their topic by id. The second request may also be a READR or a READX.
     */
    default Future<Reply> sendApart(PinnedCommand wait, PinnedCommand read) {
        return readAfter(sendApart(wait), read);
    }

    private Future<Reply> readAfter(Future<Reply> wait, Command read) {
        return wait.compose(
                waited ->
                        waited instanceof Reply.Err ? Future.succeededFuture(waited) : send(read));
    }

    /**
     * Closes the transport. It rejects new commands, lets accepted ones finish, and then releases
     * its resources.
     */
    Future<Void> close();
}
