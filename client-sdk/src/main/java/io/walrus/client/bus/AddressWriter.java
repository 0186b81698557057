package io.walrus.client.bus;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.internal.RightsProbe;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.TopicRecord;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Appends entries in the order of the calls, and creates each topic before its first entry. */
final class AddressWriter {

    /** The same as the default limit on the requests that a client has in flight. */
    static final int WAITING_MAX = 65_536;

    private static final int WAITING_BYTES_MAX = 64 << 20;

    /**
     * A first entry of this size is tried before its topic is created, since it may be too large to
     * store.
     */
    private static final int TRIED_FIRST_BYTES_MIN = 32 << 10;

    /** Beyond this, the topics that exist are forgotten, and each costs one more request. */
    static final int TOPICS_MAX = 10_000;

    private final WalrusClient client;
    private final int partitions;
    private final RecordKeys keys;
    private final Map<String, OpenTopic> topics = new ConcurrentHashMap<>();

    /**
     * @param partitions the number of partitions of a topic that has to be created
     */
    AddressWriter(WalrusClient client, int partitions, LongSupplier nanoClock) {
        this.keys = new RecordKeys(client, nanoClock);
        this.client = client;
        this.partitions = partitions;
    }

    /** Any thread may call this method. The future completes on the caller's context. */
    Future<Void> write(String topic, TopicRecord entry) {
        Context caller = Vertx.currentContext();
        return CallerContext.of(
                put(topic, entry, caller)
                        .recover(
                                failure ->
                                        isDeleted(failure)
                                                ? put(topic, entry, caller)
                                                : Future.failedFuture(failure)));
    }

    private Future<Void> put(String topic, TopicRecord entry, @Nullable Context caller) {
        if (topics.size() >= TOPICS_MAX && !topics.containsKey(topic)) {
            topics.values().removeIf(known -> known.isDrained);
        }
        OpenTopic open = topics.computeIfAbsent(topic, OpenTopic::new);
        return open.put(entry, caller)
                .onFailure(
                        failure -> {
                            if (open.exists.future().failed() || isDeleted(failure)) {
                                topics.remove(topic, open);
                            }
                        });
    }

    /** In this case nothing was stored, so the write can be repeated. */
    private static boolean isDeleted(Throwable failure) {
        return TopicCreation.isRefused(failure, ErrorCode.NO_TOPIC);
    }

    /**
     * A topic that exists or is being created. Its lock keeps new entries behind those that waited
     * for the topic.
     */
    private final class OpenTopic {

        private final String name;
        private final Promise<Void> exists = Promise.promise();
        private boolean hasStarted;
        private int waiting;
        private long waitingBytes;

        /** Whether the entries that waited for the topic were all passed to the client. */
        private volatile boolean isDrained;

        OpenTopic(String name) {
            this.name = name;
        }

        private void create() {
            TopicCreation.topic(client, name, partitions, RightsProbe.toWrite(name))
                    .compose(done -> keys.check())
                    .onComplete(done -> created(), exists::fail);
        }

        private synchronized void created() {
            exists.complete();
            isDrained = true;
        }

        synchronized Future<Void> put(TopicRecord entry, @Nullable Context caller) {
            if (!hasStarted) {
                hasStarted = true;
                if (entry.payload().length() >= TRIED_FIRST_BYTES_MIN) {
                    return tryFirst(entry, caller);
                }
                create();
            }
            if (!exists.future().isComplete()) {
                if (waiting == WAITING_MAX
                        || waitingBytes + entry.payload().length() > WAITING_BYTES_MAX) {
                    return Future.failedFuture(tooMany());
                }
                waiting++;
                waitingBytes += entry.payload().length();
            }
            return exists.future()
                    .compose(done -> CallerContext.callFrom(caller, () -> append(entry)));
        }

        private Future<Void> tryFirst(TopicRecord entry, @Nullable Context caller) {
            Supplier<Future<Void>> append =
                    () -> CallerContext.callFrom(caller, () -> append(entry));
            Future<Void> tried = keys.check().compose(checked -> append.get());
            // This is registered now, so that the entry stays ahead of later ones.
            Future<Void> repeated =
                    exists.future()
                            .compose(done -> isDeleted(tried.cause()) ? append.get() : tried);
            return tried.transform(
                    outcome -> {
                        afterTry(outcome.cause());
                        return isDeleted(outcome.cause()) ? repeated : tried;
                    });
        }

        private synchronized void afterTry(@Nullable Throwable failure) {
            if (failure == null) {
                created();
            } else if (isDeleted(failure) || waiting > 0) {
                create();
            } else {
                // A write that has just found this object gets NO_TOPIC, and starts again.
                topics.remove(name, this);
                created();
            }
        }

        private Future<Void> append(TopicRecord message) {
            TopicRecord entry = keys.fit(message);
            if (entry.isPlain()) {
                return client.put(name, entry.payload());
            }
            try {
                return client.appendRecord(name, entry).mapEmpty();
            } catch (UnsupportedOperationException noRecords) {
                // An application's own WalrusClient need not implement records.
                if (!entry.withKey(null).isPlain()) {
                    throw noRecords;
                }
                return client.put(name, entry.payload());
            }
        }

        private WalrusClientException tooMany() {
            return WalrusClientException.notSent(
                    Kind.OVERLOADED,
                    "%,d messages are already waiting for the topic %s to be created;"
                                    .formatted(waiting, name)
                            + " let some complete before sending more",
                    null);
        }
    }
}
