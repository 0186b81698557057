package io.walrus.cli.repl;

import io.vertx.core.Future;
import io.walrus.client.WalrusClient;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The topics that there are now, for completion: asked of the server at each look, and answered
 * from memory if it takes too long.
 */
final class LiveTopics {

    private static final int WAIT_MILLIS_MAX = 300;

    private final WalrusClient client;
    private final Collection<String> known = new ConcurrentSkipListSet<>();

    LiveTopics(WalrusClient client) {
        this.client = client;
    }

    /** Remembers a name that was typed: the server may not list topics. */
    void add(String topic) {
        known.add(topic);
    }

    /**
     * Asks the server, and remembers what it lists whenever that comes: the first answer waits for
     * the connection.
     */
    Future<List<String>> ask() {
        return client.topics().onSuccess(this::remember);
    }

    private void remember(List<String> listed) {
        known.addAll(listed);
        known.retainAll(listed);
    }

    /** What the server lists, or else what is remembered. */
    Collection<String> now() {
        try {
            ask().toCompletionStage()
                    .toCompletableFuture()
                    .get(WAIT_MILLIS_MAX, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException notListed) {
            // Completion is a convenience: no message may break into the line that is typed.
            return known;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return known;
    }
}
