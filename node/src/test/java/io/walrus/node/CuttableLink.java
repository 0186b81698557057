package io.walrus.node;

import io.vertx.core.Future;
import io.walrus.client.CommandTransport;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.node.client.ConsumerFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;

/** A client whose requests fail while the test has cut it off from the node. */
public final class CuttableLink implements CommandTransport {

    public final WalrusClient client;
    private final WalrusClient direct;
    private volatile boolean isCut;

    public CuttableLink(ConsumerFixture app) {
        direct = app.client;
        client = WalrusClient.over(app.vertx, this);
    }

    public void cut() {
        isCut = true;
    }

    public void restore() {
        isCut = false;
    }

    @Override
    public Future<Reply> send(Command command) {
        return isCut
                ? Future.failedFuture(
                        WalrusClientException.notSent(
                                WalrusClientException.Kind.CANNOT_CONNECT, "cut off", null))
                : direct.send(command);
    }

    /** A wait returns no entries, so it may continue while the link is cut. */
    @Override
    public Future<Reply> sendApart(Command.Wait wait) {
        return direct.waitFor(
                        wait.topic(),
                        new Place(wait.segment(), wait.offset()),
                        wait.timeoutMillis())
                .map(ready -> ready ? Reply.ok() : Reply.empty());
    }

    @Override
    public Future<Void> close() {
        return Future.succeededFuture();
    }
}
