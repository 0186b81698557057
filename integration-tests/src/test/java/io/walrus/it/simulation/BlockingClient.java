package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs blocking client code on a thread of its own. That thread and the simulation take turns, so a
 * run stays deterministic: the simulation waits until the code makes its next call, or ends.
 */
final class BlockingClient implements BackupCommands.Connection {

    private final Clients clients;
    private final Function<Command, Future<Reply>> send;
    private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>(1);

    private BlockingClient(Clients clients, Function<Command, Future<Reply>> send) {
        this.clients = clients;
        this.send = send;
    }

    /** Sends each request to a random node. */
    static <T> Future<T> start(Clients clients, Function<BackupCommands.Connection, T> code) {
        return start(clients, command -> clients.connect().send(command), code);
    }

    static <T> Future<T> start(
            Clients clients,
            Function<Command, Future<Reply>> send,
            Function<BackupCommands.Connection, T> code) {
        var client = new BlockingClient(clients, send);
        Promise<T> result = Promise.promise();
        var thread =
                new Thread(
                        () -> {
                            try {
                                T value = code.apply(client);
                                client.steps.add(() -> result.complete(value));
                            } catch (RuntimeException | Error failure) {
                                client.steps.add(() -> result.fail(failure));
                            }
                        },
                        "simulated-client");
        thread.setDaemon(true);
        thread.start();
        client.runNextStep();
        return result.future();
    }

    @Override
    public Reply ask(Command command) {
        return await(() -> send.apply(command));
    }

    @Override
    public void pause(long millis) {
        await(() -> clients.sleep(millis).map(true));
    }

    @Override
    public long nanoTime() {
        return clients.time.nanos();
    }

    private <T> T await(Supplier<Future<T>> call) {
        var done = new CompletableFuture<T>();
        steps.add(
                () ->
                        call.get()
                                .onSuccess(
                                        value -> {
                                            done.complete(value);
                                            runNextStep();
                                        }));
        return done.join();
    }

    private void runNextStep() {
        try {
            steps.take().run();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AssertionError(interrupted);
        }
    }
}
