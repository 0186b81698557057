package io.walrus.client;

import io.vertx.core.Future;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;

/**
 * Sends the requests of one reader with the id of its topic, so that its places are never applied
 * to a later topic of the same name. Used on the reader's context only.
 */
final class PinnedTransport implements CommandTransport {

    private final CommandTransport transport;
    private final Incarnations incarnations;
    private final String topic;
    private Incarnation ids;

    /**
     * @param topicId 0 if {@link #pin} is to ask for it
     */
    PinnedTransport(
            CommandTransport transport, Incarnations incarnations, String topic, long topicId) {
        this.transport = transport;
        this.incarnations = incarnations;
        this.topic = topic;
        this.ids = new Incarnation(topicId, 0);
    }

    /** Asks for the id of the topic that has the name now, unless an id is known already. */
    Future<Void> pin() {
        if (!ids.isAny()) {
            return Future.succeededFuture();
        }
        var question = new Command.State(topic);
        return transport
                .send(question)
                .map(
                        reply -> {
                            ids = Incarnation.answerTo(question, reply);
                            return null;
                        });
    }

    @Override
    public Future<Reply> send(Command command) {
        if (command instanceof Command.State) {
            return transport.send(command).map(this::unlessRecreated);
        }
        return incarnations.send(
                ids,
                () -> transport.send(ids.pin((Command.OnTopic) command)),
                () -> transport.send(command));
    }

    /** STATE takes no prefix, but its reply has the id. */
    private Reply unlessRecreated(Reply state) {
        long found = Incarnation.in(state).topicId();
        return ids.isAny() || found <= ids.topicId()
                ? state
                : new Reply.Err(
                        ErrorCode.NO_TOPIC,
                        "unknown topic %s with id %d: it was deleted, and the name now belongs to another topic"
                                .formatted(topic, ids.topicId()));
    }

    @Override
    public Future<Reply> sendApart(Command.Wait wait) {
        return incarnations.send(
                ids, () -> transport.sendApart(ids.pin(wait)), () -> transport.sendApart(wait));
    }

    @Override
    public Future<Reply> sendApart(Command.Wait wait, Command.Read read) {
        return incarnations.send(
                ids,
                () -> transport.sendApart(ids.pin(wait), ids.pin(read)),
                () -> transport.sendApart(wait, read));
    }

    /** Waits in several partitions. A server that knows WAITANY also knows the prefix. */
    Future<Reply> waitForAny(RecordCommand.WaitAny wait) {
        return transport.sendApart(new PinnedCommand(ids.topicId(), 0, wait));
    }

    /** Replaces the ids of both requests with those of the reader's topic. */
    @Override
    public Future<Reply> sendApart(PinnedCommand wait, PinnedCommand read) {
        return incarnations.send(
                ids,
                () -> transport.sendApart(ids.pin(wait.request()), ids.pin(read.request())),
                () ->
                        transport
                                .sendApart((Command.Wait) wait.request())
                                .compose(
                                        waited ->
                                                waited instanceof Reply.Err
                                                        ? Future.succeededFuture(waited)
                                                        : transport.send(read.request())));
    }

    /** The transport belongs to the client. */
    @Override
    public Future<Void> close() {
        return Future.succeededFuture();
    }
}
