package io.walrus.it.cluster;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.client.DeadLetter;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.it.history.HistoryRecorder;
import io.walrus.it.history.HistoryRecorder.WorkCall;
import io.walrus.it.history.Operation.WorkStep;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;

/**
 * Workers that share the entries of some topics, the first of them in order by key, and record what
 * they get. Now and then one forgets its entries or gives them back.
 */
public final class RecordedWorkers implements AutoCloseable {

    static final String GROUP = "workers";
    private static final int REQUEST_MILLIS = 10_000;
    private static final int HOLD_MILLIS = 1_500;
    private static final int DELIVERIES_MAX = 20;
    private static final int PER_TOPIC = 2;
    private static final int FORGETS_ONE_IN = 20;
    private static final long PAUSE_NANOS = 20_000_000;
    private static final long FINISH_NANOS_MAX = 120_000_000_000L;

    private final HistoryRecorder recorder;
    private final List<String> topics;
    private final IntSupplier clients;
    private final Vertx vertx = Vertx.vertx();
    private final WalrusClient client;
    private final AtomicBoolean ended = new AtomicBoolean();
    private final AtomicInteger done = new AtomicInteger();
    private final List<Thread> threads = new ArrayList<>();

    public RecordedWorkers(
            FaultyCluster cluster,
            HistoryRecorder recorder,
            List<String> topics,
            IntSupplier clients) {
        this.recorder = recorder;
        this.topics = topics;
        this.clients = clients;
        this.client = cluster.remoteClient(vertx, REQUEST_MILLIS);
    }

    /** Creates the groups, and begins. */
    public void start(long seed) {
        for (String topic : topics) {
            boolean isByKey = topic.equals(topics.get(0));
            await(
                    group(topic)
                            .create(
                                    new TopicGroupOptions()
                                            .setDeliveriesMax(DELIVERIES_MAX)
                                            .setOrderedByKey(isByKey)));
            if (isByKey) {
                recorder.work(clients.getAsInt(), 0, topic, GROUP)
                        .was(WorkStep.IN_ORDER, List.of());
            }
            for (int i = 0; i < PER_TOPIC; i++) {
                var random = new Random(seed + threads.size());
                var thread = new Thread(() -> run(topic, random), "worker-" + topic + "-" + i);
                thread.setDaemon(true);
                threads.add(thread);
                thread.start();
            }
        }
    }

    private TopicGroup group(String topic) {
        return client.group(topic, GROUP);
    }

    private void run(String topic, Random random) {
        int number = clients.getAsInt();
        while (!ended.get()) {
            try {
                List<TakenEntry> taken = take(number, topic, 1 + random.nextInt(50));
                int dice = random.nextInt(FORGETS_ONE_IN);
                if (dice == 0) {
                    await(group(topic).giveBack(taken, random.nextInt(500), "no time"));
                } else if (dice > 1) {
                    acknowledge(number, topic, taken);
                }
            } catch (CompletionException failed) {
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    private List<TakenEntry> take(int number, String topic, int count) {
        WorkCall call = recorder.work(number, 0, topic, GROUP);
        List<TakenEntry> taken =
                await(
                        group(topic)
                                .take(
                                        new TakeOptions()
                                                .setEntriesMax(count)
                                                .setHoldMillis(HOLD_MILLIS)
                                                .setWaitMillis(500)));
        if (!taken.isEmpty()) {
            call.was(WorkStep.TAKEN, valuesOf(taken));
        }
        return taken;
    }

    private void acknowledge(int number, String topic, List<TakenEntry> taken) {
        if (taken.isEmpty()) {
            return;
        }
        WorkCall call = recorder.work(number, 0, topic, GROUP);
        try {
            await(group(topic).acknowledge(taken));
            call.was(WorkStep.ACKNOWLEDGED, valuesOf(taken));
            done.addAndGet(taken.size());
        } catch (CompletionException failed) {
            if (!(failed.getCause() instanceof WalrusClientException known)
                    || known.mayHaveHappened()) {
                call.was(WorkStep.PERHAPS_ACKNOWLEDGED, valuesOf(taken));
            }
            throw failed;
        }
    }

    private static List<String> valuesOf(List<TakenEntry> taken) {
        return taken.stream().map(entry -> entry.payload().toString()).toList();
    }

    /** How many entries were acknowledged so far. */
    public int done() {
        return done.get();
    }

    public void end() {
        ended.set(true);
        for (Thread thread : threads) {
            try {
                thread.join(4L * REQUEST_MILLIS);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Does what is left, until the groups say that nothing is; then looks at the dead letters. */
    public void finish() {
        for (String topic : topics) {
            int number = clients.getAsInt();
            long endNanos = System.nanoTime() + FINISH_NANOS_MAX;
            boolean isDone = false;
            while (!isDone) {
                try {
                    isDone = finish(number, topic);
                } catch (CompletionException failed) {
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
                if (System.nanoTime() - endNanos > 0) {
                    throw new IllegalStateException(
                            "the group of "
                                    + topic
                                    + " is not done: "
                                    + await(group(topic).state()));
                }
            }
        }
    }

    private boolean finish(int number, String topic) {
        acknowledge(number, topic, take(number, topic, 2_000));
        WorkCall look = recorder.work(number, 0, topic, GROUP);
        JsonObject state = await(group(topic).state());
        boolean isDone =
                state.getLong("waiting") + state.getLong("taken") + state.getLong("overdue") == 0;
        if (isDone) {
            look.was(WorkStep.NOTHING_LEFT, List.of());
            if (state.getLong("dead_letters") > 0) {
                readDead(number, topic, state.getString("dead_letter_topic"));
            }
        }
        return isDone;
    }

    private void readDead(int number, String topic, String letters) {
        Place from = Place.FIRST;
        EntryBatch batch = await(client.read(letters, from, 1 << 20));
        while (!batch.next().equals(from)) {
            from = batch.next();
            recorder.work(number, 0, topic, GROUP)
                    .was(
                            WorkStep.DEAD,
                            batch.entries().stream()
                                    .flatMap(entry -> DeadLetter.read(entry.payload()).stream())
                                    .map(letter -> letter.payload().toString())
                                    .toList());
            batch = await(client.read(letters, from, 1 << 20));
        }
    }

    private static <T> T await(Future<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }

    @Override
    public void close() {
        ended.set(true);
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }
}
