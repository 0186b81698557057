package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.TopicRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The attempts of one call of {@link TypedTopic#decide}, which {@link KeyTurns} runs one after the
 * other.
 *
 * <p>The leader checks a decision that appends. One that appends nothing, or throws, must not rest
 * on an old history either, so it counts only if no open transaction has cut the read short.
 */
final class Decision {
    private final VerbClient client;
    private final KeyRequests requests;
    private final StateDecider<?> decider;

    /** A paged query moves on, whereas each attempt reads the whole history with any other. */
    private KeyQuery query;

    /** Where each partition of the key ended when this first had to know. */
    private final Map<String, Future<Long>> ends = new HashMap<>();

    Decision(VerbClient client, KeyRequests requests, KeyQuery query, StateDecider<?> decider) {
        this.client = client;
        this.requests = requests;
        this.query = query;
        this.decider = decider;
    }

    Future<Void> attempt() {
        Promise<KeyLoad.Result> last = Promise.promise();
        loadPage(last);
        return last.future().compose(this::decideOn);
    }

    private void loadPage(Promise<KeyLoad.Result> last) {
        client.loadKey(query)
                .compose(page -> decider.evolve(page.entries(), query.offsetAfter(page)).map(page))
                .onComplete(
                        page -> {
                            query = query.isPaged() ? query.after(page) : query;
                            if (page.stop() == KeyLoad.Stop.PAGE_FULL) {
                                Contexts.post(requests.context, () -> loadPage(last));
                            } else {
                                last.complete(page);
                            }
                        },
                        last::fail);
    }

    private Future<Void> decideOn(KeyLoad.Result loaded) {
        Future<List<TopicRecord>> decided = decider.decide();
        return decided.transform(
                outcome ->
                        outcome.failed() || outcome.result().isEmpty()
                                ? requireCurrent(loaded).compose(current -> decided.mapEmpty())
                                : client.appendIfUnchanged(
                                                query.topic(),
                                                query.key(),
                                                query.offsetAfter(loaded),
                                                outcome.result())
                                        .mapEmpty());
    }

    private Future<Void> requireCurrent(KeyLoad.Result loaded) {
        long reached = loaded.next().offset();
        return ends.computeIfAbsent(loaded.partition(), requests::endOf)
                .compose(
                        end ->
                                loaded.stop() == KeyLoad.Stop.END && reached >= end
                                        ? Future.succeededFuture()
                                        : Future.failedFuture(
                                                OffsetConflictException.of(
                                                        "an open transaction hides the newest records of %s; nothing was stored, so try again when it has ended"
                                                                .formatted(query.topic()),
                                                        reached,
                                                        end)));
    }
}
