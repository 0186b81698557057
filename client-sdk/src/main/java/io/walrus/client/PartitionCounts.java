package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.report.GrowthReport;
import io.walrus.protocol.ErrorCode;
import io.walrus.report.ReportJson;
import io.walrus.report.TopicState;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The number of partitions of each topic that is known to have several. Every other topic is
 * assumed to have one until a node refuses its plain name, so such a topic costs no lookup. This
 * class is thread-safe.
 *
 * <p>Nodes normally learn of new partitions within milliseconds, and serve the ones that they know
 * until then. Running clients notice them within about two seconds, or when a leader refuses
 * records that were routed by the former number.
 */
final class PartitionCounts {

    /** How often a topic that is in use is checked for added partitions. */
    static final int REFRESH_MILLIS = 2_000;

    private static final int TOPICS_MAX = 10_000;

    /**
     * @param layout what operations on a key have last learned, which may be outdated
     */
    record Known(PartitionTargets targets, long sinceNanos, @Nullable TopicLayout layout) {
        int count() {
            return targets.count;
        }

        private Known with(@Nullable TopicLayout other) {
            return new Known(targets, sinceNanos, other);
        }
    }

    interface StateRequest {
        /**
         * Returns the reply to STATE.
         *
         * @param calledNanos when the append was called whose timeout the request shares, if any
         */
        Future<JsonObject> send(String topic, OptionalLong calledNanos);
    }

    private final StateRequest request;
    private final boolean maySendFields;
    private final LongSupplier nanoClock;
    private final Map<String, Known> topics = new ConcurrentHashMap<>();

    /**
     * Whether the cluster checks the number by which records were routed. Null until it has said
     * so.
     */
    private volatile @Nullable Boolean isChecked;

    /**
     * @param maySendFields false for an application's own transport, which may not know such
     *     requests
     */
    PartitionCounts(StateRequest request, boolean maySendFields, LongSupplier nanoClock) {
        this.request = request;
        this.maySendFields = maySendFields;
        this.nanoClock = nanoClock;
        this.isChecked = maySendFields ? null : Boolean.FALSE;
    }

    /** Whether requests may have fields, such as the number by which an append was routed. */
    boolean isChecked() {
        return Boolean.TRUE.equals(isChecked);
    }

    /** Whether {@link #isChecked} still needs a lookup. */
    boolean isUnsure() {
        return isChecked == null;
    }

    /** Like {@link #isChecked}, after a node has sent this report. */
    boolean isCheckedWith(GrowthReport report) {
        boolean now = maySendFields && report.checksPartitions();
        isChecked = now;
        return now;
    }

    /** Whether a node refused a request because the topic has another number of partitions. */
    static boolean isPartitioned(@Nullable Throwable failure) {
        return WalrusClientException.partitionsIn(failure).isPresent();
    }

    /** Like {@link #isPartitioned}, but also remembers the number that the refusal reports. */
    boolean learnFrom(String topic, @Nullable Throwable failure) {
        OptionalInt count = WalrusClientException.partitionsIn(failure);
        count.ifPresent(reported -> remember(topic, reported));
        return count.isPresent();
    }

    /** Returns null for a topic that is assumed to have one partition. */
    @Nullable Known of(String topic) {
        return topics.get(topic);
    }

    long ageMillis(Known known) {
        return TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong() - known.sinceNanos());
    }

    /** Asks the cluster, and remembers the answer. */
    Future<Integer> lookUp(String topic) {
        return lookUp(topic, OptionalLong.empty());
    }

    /** Replies come in order, so a lookup ahead of an append must not time out later than it. */
    Future<Integer> lookUp(String topic, OptionalLong calledNanos) {
        return request.send(topic, calledNanos)
                .map(this::countIn)
                .andThen(
                        answer -> {
                            if (answer.succeeded()) {
                                remember(topic, answer.result());
                            } else {
                                forgetIfDeleted(topic, answer.cause());
                            }
                        });
    }

    private int countIn(JsonObject state) {
        isCheckedWith(ReportJson.read(state, GrowthReport.class));
        return Math.max(1, ReportJson.read(state, TopicState.class).partitions());
    }

    private void remember(String topic, int count) {
        if (count == 1) {
            forget(topic);
            return;
        }
        if (topics.size() >= TOPICS_MAX && !topics.containsKey(topic)) {
            topics.clear();
        }
        topics.compute(
                topic,
                (name, old) ->
                        new Known(
                                old != null && old.count() == count
                                        ? old.targets()
                                        : new PartitionTargets(topic, count),
                                nanoClock.getAsLong(),
                                old == null ? null : old.layout()));
    }

    /** Keeps a layout for as long as its topic is known. */
    TopicLayout keep(TopicLayout layout) {
        if (of(layout.topic) == null) {
            remember(layout.topic, layout.growth.count());
        }
        topics.computeIfPresent(layout.topic, (name, known) -> known.with(layout));
        return layout;
    }

    void forget(TopicLayout outdated) {
        topics.computeIfPresent(
                outdated.topic,
                (name, known) -> outdated.equals(known.layout()) ? known.with(null) : known);
    }

    /** The next topic with this name may have fewer partitions. */
    void forgetIfDeleted(String topic, @Nullable Throwable failure) {
        if (WalrusClientException.hasCode(failure, ErrorCode.NO_TOPIC)) {
            forget(topic);
        }
    }

    void forget(String topic) {
        topics.remove(topic);
    }
}
