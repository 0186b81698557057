package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/**
 * Sends batches in order: as one request each, and to servers without {@code APPENDB} entry by
 * entry. Until the first batch is answered the next ones wait, so that none overtakes a batch that
 * has to be sent in another way. Any thread; the lock guards the state and the order of sending.
 */
final class BatchSender {

    private enum Known {
        NOTHING,
        ASKED,
        TAKES_BATCHES,
        TAKES_SINGLES
    }

    private record Held(List<TopicRecord> entries, Promise<Void> done) {}

    private final VerbClient client;
    private final String topic;
    private final Queue<Held> held = new ArrayDeque<>();
    private Known known = Known.NOTHING;

    BatchSender(VerbClient client, String topic) {
        this.client = client;
        this.topic = topic;
    }

    /** Completes when all of them are stored; fails with what the server, or the client, said. */
    synchronized Future<Void> send(List<TopicRecord> entries) {
        if (known == Known.ASKED) {
            Promise<Void> done = Promise.promise();
            held.add(new Held(entries, done));
            return done.future();
        }
        if (entries.size() == 1 || known == Known.TAKES_SINGLES) {
            return oneByOne(entries);
        }
        if (known == Known.TAKES_BATCHES) {
            return client.appendUntraced(topic, entries).mapEmpty();
        }
        known = Known.ASKED;
        return client.appendUntraced(topic, entries)
                .<Void>mapEmpty()
                .transform(answer -> onFirstAnswer(entries, answer));
    }

    private Future<Void> onFirstAnswer(List<TopicRecord> entries, AsyncResult<Void> answer) {
        if (UnsupportedVerb.isCauseOf(answer.cause())
                && entries.stream().allMatch(TopicRecord::isPlain)) {
            return goOn(Known.TAKES_SINGLES, entries);
        }
        if (answer.succeeded()) {
            return goOn(Known.TAKES_BATCHES, List.of());
        }
        refuseHeld(answer.cause());
        return Future.failedFuture(answer.cause());
    }

    /** Sends again what the server could not take, and then what waited. */
    private synchronized Future<Void> goOn(Known found, List<TopicRecord> again) {
        known = found;
        Future<Void> sentAgain = again.isEmpty() ? Future.succeededFuture() : oneByOne(again);
        for (Held next = held.poll(); next != null; next = held.poll()) {
            send(next.entries()).onComplete(next.done());
        }
        return sentAgain;
    }

    /** Nothing is sent behind a gap that is known. */
    private void refuseHeld(Throwable cause) {
        List<Held> refused;
        synchronized (this) {
            known = Known.NOTHING;
            refused = List.copyOf(held);
            held.clear();
        }
        refused.forEach(batch -> batch.done().fail(cause));
    }

    private Future<Void> oneByOne(List<TopicRecord> entries) {
        if (entries.size() == 1) {
            return client.putUntraced(topic, entries.get(0));
        }
        return Future.join(entries.stream().map(one -> client.putUntraced(topic, one)).toList())
                .mapEmpty();
    }
}
