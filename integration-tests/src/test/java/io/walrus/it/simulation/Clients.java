package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.KeyedEntry;
import io.walrus.client.WalrusClientException;
import io.walrus.it.history.HistoryRecorder;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.peer.PeerTransport;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Sends the requests of clients to random nodes, and repeats their steps until the run ends. */
final class Clients {

    final Cluster cluster;
    final Timeline time;
    final HistoryRecorder history;
    final LostWrites lost;
    private int connections;
    private int values;
    private int active;
    private boolean isStopped;

    Clients(Cluster cluster) {
        this.cluster = cluster;
        this.time = cluster.time;
        this.history = new HistoryRecorder(time::moment);
        this.lost = cluster.lostWrites;
    }

    /** A connection of its own, with the number under which the history knows it. */
    record Session(int client, int node, PeerTransport.Connection connection) {

        /**
         * Never fails: a missing reply becomes the error that says whether the request may have
         * happened.
         */
        Future<Reply> send(Command command) {
            return connection
                    .send(command)
                    .otherwise(
                            failure ->
                                    new Reply.Err(
                                            ((WalrusClientException) failure).kind()
                                                            == WalrusClientException.Kind
                                                                    .CANNOT_CONNECT
                                                    ? ErrorCode.NO_LEADER
                                                    : ErrorCode.UNKNOWN,
                                            String.valueOf(failure.getMessage())));
        }
    }

    Session connect() {
        return connect(cluster.anyMachine());
    }

    Session connect(Machine machine) {
        PeerTransport.Connection connection = cluster.connect(machine);
        return new Session(
                ++connections, machine.id, command -> cluster.batches.send(connection, command));
    }

    /** An entry that differs from all others, with one of a few keys. */
    String newValue() {
        return new KeyedEntry("k" + time.between(1, 4), Buffer.buffer("v" + ++values))
                .write()
                .toString();
    }

    /** Runs a step again and again, with a pause of up to that long after each. */
    void repeat(int pauseMillisMax, Supplier<Future<?>> step) {
        time.afterMillis(
                time.between(0, pauseMillisMax),
                () -> {
                    if (isStopped) {
                        return;
                    }
                    active++;
                    step.get()
                            .onComplete(
                                    ended -> {
                                        active--;
                                        if (ended.failed()) {
                                            time.fail("a client failed: " + ended.cause());
                                        }
                                        repeat(pauseMillisMax, step);
                                    });
                });
    }

    Future<Void> sleep(long millis) {
        Promise<Void> over = Promise.promise();
        time.afterMillis(millis, over::complete);
        return over.future();
    }

    /**
     * Sends a request up to that many times until its result is final, and returns the last one.
     */
    <T> Future<T> retry(int attemptsMax, Supplier<Future<T>> request, Predicate<T> isFinal) {
        return request.get()
                .compose(
                        result ->
                                attemptsMax == 1 || isFinal.test(result)
                                        ? Future.succeededFuture(result)
                                        : sleep(time.between(1, 400))
                                                .compose(
                                                        later ->
                                                                retry(
                                                                        attemptsMax - 1,
                                                                        request,
                                                                        isFinal)));
    }

    /** Starts no further step. */
    void stop() {
        isStopped = true;
    }

    boolean isStopped() {
        return isStopped;
    }

    boolean isIdle() {
        return active == 0;
    }

    /** Runs the cluster until the future completes, which every request does by its time-out. */
    <T> T await(Future<T> future) {
        if (!time.runUntil(future::isComplete, 60_000) || future.failed()) {
            throw new AssertionError("a client did not finish", future.cause());
        }
        return future.result();
    }

    /**
     * Repeats a request until it is answered without an error, or until a deletion with an unknown
     * outcome turns out to have happened.
     */
    Reply insist(Command command) {
        Reply reply = await(connect().send(command));
        boolean mayBeDeleted = false;
        for (int tries = 0; reply instanceof Reply.Err err; tries++) {
            if (mayBeDeleted && err.code() == ErrorCode.NO_TOPIC) {
                return Reply.ok();
            }
            mayBeDeleted |= command instanceof Command.Delete && err.code().mayHaveHappened();
            if (tries == 20) {
                throw new AssertionError(command + " keeps failing: " + reply);
            }
            time.runFor(100);
            reply = await(connect().send(command));
        }
        return reply;
    }

    /** The id of a topic, as a client would have learned it from STATE or GROUP. */
    Optional<Long> idOf(String topic) {
        return cluster.consensus.state().topic(topic).map(TopicMetadata::id);
    }
}
