package io.walrus.node.operation.cursor;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.storage.copy.CursorLogs;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Finds and replaces this node's damaged cursor logs. A recovery does not count a replica that may
 * have forgotten a position, so the damage would otherwise block a seal after the next failure.
 *
 * <p>The new log starts at the position that the topic's leader reports. The leader answers only
 * while it holds the lease and the earlier segments are sealed, so that position is not behind any
 * entry that was delivered. Any thread may call; nothing blocks.
 */
public final class CursorRepair implements MaintainedPart {

    private static final System.Logger LOG = System.getLogger(CursorRepair.class.getName());

    private static final int REPAIRS_MAX = 32;

    private final MetadataService metadata;
    private final CursorLogs logs;
    private final DataPlane plane;
    private final SerialTask repairs = new SerialTask(this::repairAll);
    private final Ticker ticker = new Ticker(this::tick);
    private volatile boolean isStopped;

    public CursorRepair(MetadataService metadata, CursorLogs logs, DataPlane plane) {
        this.metadata = metadata;
        this.logs = logs;
        this.plane = plane;
        logs.whenDamaged(ticker::request);
    }

    /** Runs while a log is damaged. */
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.SLOW, ticker);
    }

    /** Reads each stored position in the background, one at a time. */
    @Override
    public void onStart() {
        logs.stored().thenAccept(topics -> forEach(topics, 1, logs::position));
    }

    @Override
    public void stop() {
        isStopped = true;
    }

    private boolean tick() {
        repairs.request();
        return !logs.damaged().isEmpty();
    }

    private CompletionStage<?> repairAll() {
        return forEach(logs.damaged(), REPAIRS_MAX, this::repair);
    }

    /** Ignores failures: a repair is retried, and the next read of the cursor repeats a check. */
    private CompletionStage<?> forEach(
            List<StoredTopic> topics,
            int runningMax,
            Function<StoredTopic, CompletionStage<?>> step) {
        var limit = new ConcurrencyLimit(runningMax);
        return Stages.each(topics, topic -> limit.run(() -> ifNeeded(topic, step)));
    }

    private CompletionStage<Boolean> ifNeeded(
            StoredTopic topic, Function<StoredTopic, CompletionStage<?>> step) {
        return isStopped || topic.isDeletedIn(metadata.view())
                ? CompletableFuture.completedStage(false)
                : step.apply(topic).handle((done, failure) -> failure == null);
    }

    private CompletionStage<?> repair(StoredTopic topic) {
        ClusterMetadata view = metadata.view();
        Optional<TopicMetadata> known = topic.knownIn(view);
        if (known.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        int term =
                view.featureLevel() >= FeatureLevel.REPLICAS
                        ? known.get().lastSegment().number()
                        : 0;
        return plane.sharedCursor(topic)
                .thenCompose(
                        place ->
                                topic.isIn(metadata.view())
                                        ? replace(topic, term, place)
                                        : CompletableFuture.completedStage(null));
    }

    private CompletionStage<Void> replace(StoredTopic topic, int term, CursorPosition place) {
        return logs.repair(topic, term, place)
                .thenRun(
                        () ->
                                LOG.log(
                                        System.Logger.Level.WARNING,
                                        "the damaged shared cursor of {0} was repaired on this node; it is at {1}",
                                        topic,
                                        place));
    }
}
