package io.walrus.node.protocol;

import io.walrus.node.routing.Router;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import io.walrus.protocol.WatchCommand;
import java.util.List;
import java.util.function.Consumer;

/** Passes a request to a router as a connection does, but without an event loop. */
public final class SessionlessRequests {

    private SessionlessRequests() {}

    /**
     * Serves one request.
     *
     * @param command an append, REGISTER, or any other request that is routed by its topic
     * @param isPeer whether another node sent it
     */
    public static void dispatch(
            Router router, Command command, boolean isPeer, Consumer<Reply> answer) {
        if (command.verb().group() == Verb.Group.APPEND) {
            new AppendBatcher(
                            router,
                            isPeer,
                            false,
                            (index, reply) -> answer.accept(reply),
                            Runnable::run)
                    .start(List.of(command));
        } else if (command instanceof Command.Bulk bulk) {
            BulkRequests.answer(
                    bulk, (one, reply) -> router.ask(one, isPeer, () -> true, reply), answer);
        } else if (command instanceof WatchCommand watch) {
            answer.accept(router.watch(watch));
        } else if (command instanceof LossCommand loss) {
            router.losses().answer(loss, answer);
        } else if (command instanceof BackupCommand backup
                && !(command instanceof Command.OnTopic)) {
            router.backup(backup, isPeer, answer);
        } else if (!isPeer && command.unpinned() instanceof BackupCommand) {
            router.clients().ask((Command.OnTopic) command, () -> true, answer);
        } else if (command instanceof Command.Register register) {
            router.register(register.topic(), answer);
        } else {
            router.ask((Command.OnTopic) command, isPeer, () -> true, answer);
        }
    }
}
