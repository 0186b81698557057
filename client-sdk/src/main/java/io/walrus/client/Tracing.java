package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.spi.tracing.VertxTracer;
import io.vertx.core.tracing.TracingPolicy;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ClientLog;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TopicRecord.Header;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Carries traces from producers to consumers in the headers of records. This class is thread-safe.
 *
 * <p>A header turns a plain entry into a record, which older nodes reject, and which permanently
 * raises a cluster's feature level. Plain entries therefore get headers only if the application has
 * set a policy. Each call uses the tracer of the caller's context, because the client of an
 * embedded node may belong to another Vert.x instance.
 *
 * <ul>
 *   <li>{@code messaging.system}, {@code peer.service}: {@code walrus}
 *   <li>{@code messaging.operation.type}: {@code send} or {@code process}
 *   <li>{@code messaging.destination.name}: the topic
 *   <li>{@code server.address}, {@code server.port}: the client's first address; absent for an
 *       in-process client
 *   <li>{@code messaging.batch.message_count}: the number of entries, if an append has several
 *   <li>{@code messaging.destination.partition.id}, {@code messaging.message.id}: the partition and
 *       the place of a delivered entry
 *   <li>{@code messaging.consumer.group.name}, {@code messaging.walrus.delivery_count}: the group,
 *       and the number of this delivery
 *   <li>{@code error.type}: after a failure: the error code, the kind of client failure, or the
 *       exception's class
 * </ul>
 *
 * <ul>
 *   <li>{@code walrus_send}, producer: each call that appends, each write to a {@code TopicWriter},
 *       and each {@code send} or {@code publish} on the durable event bus
 *   <li>{@code walrus_receive}, consumer: each delivery to a {@code GroupWorker} or to a consumer
 *       of the durable event bus
 *   <li>{@code walrus_receive}, consumer: each delivery by a {@code TopicReader} or a {@code
 *       GroupStream}
 * </ul>
 *
 * <p>If the headers might make an append exceed {@code frameBytesMax}, it is stored without them,
 * and the trace ends at the producer.
 *
 * <p>A consumer of the durable event bus also gets a short span for each message that it skips,
 * such as a published message that reaches a consumer of sent ones.
 */
final class Tracing {

    /** An upper bound for the part of an append request that precedes its records. */
    private static final int REQUEST_HEAD_BYTES = 512;

    private final Context eventLoop;
    private final TracingPolicy policy;
    private final boolean tracesPlainEntries;
    private final int frameBytesMax;
    private final @Nullable SocketAddress server;
    private final AtomicBoolean hasLoggedAdvice = new AtomicBoolean();

    /**
     * @param server the address to report in spans, or null if the node is in this process
     */
    Tracing(Context eventLoop, WalrusClientOptions options, @Nullable SocketAddress server) {
        this.eventLoop = eventLoop;
        this.policy =
                Objects.requireNonNullElse(options.getTracingPolicy(), TracingPolicy.PROPAGATE);
        this.tracesPlainEntries = options.getTracingPolicy() != null;
        this.frameBytesMax = options.getFrameBytesMax();
        this.server = server;
    }

    /** Whether an append by the caller may need a span. This allocates nothing. */
    boolean isEnabled() {
        return tracerOf(Contexts.currentOr(eventLoop)) != null;
    }

    private @Nullable VertxTracer<Object, Object> tracerOf(Context context) {
        return policy == TracingPolicy.IGNORE ? null : Contexts.tracerOf(context);
    }

    /** Appends records inside one producer span, which ends when the append completes. */
    <T> Future<T> send(
            String topic,
            List<TopicRecord> records,
            Function<List<TopicRecord>, Future<T>> append) {
        Context context = Contexts.currentOr(eventLoop);
        VertxTracer<Object, Object> tracer = tracerOf(context);
        if (tracer == null) {
            return append.apply(records);
        }
        Span.Tags tags = tagsOf(topic, "send");
        if (records.size() > 1) {
            tags.add("messaging.batch.message_count", records.size());
        }
        var headers = new ArrayList<Header>();
        Span span = Span.send(tracer, context, policy, tags, headers);
        if (span == null) {
            return append.apply(records);
        }
        try {
            return append.apply(inject(records, headers))
                    .onComplete(done -> span.end(done.cause()));
        } catch (RuntimeException invalid) {
            span.end(invalid);
            throw invalid;
        }
    }

    /** Leaves the records as they are if the headers might make them too large for a request. */
    private List<TopicRecord> inject(List<TopicRecord> records, List<Header> headers) {
        var traced = new ArrayList<TopicRecord>(records.size());
        long bytes = REQUEST_HEAD_BYTES;
        for (TopicRecord record : records) {
            boolean staysPlain = record.isPlain() && !tracesPlainEntries;
            if (staysPlain) {
                logAdviceOnce();
            }
            TopicRecord sent = staysPlain ? record : withHeaders(record, headers);
            bytes += encodedBytesMax(sent);
            traced.add(sent);
        }
        return bytes <= frameBytesMax ? traced : records;
    }

    /**
     * A record that is forwarded already has the headers of an earlier span, which are replaced.
     */
    private static TopicRecord withHeaders(TopicRecord record, List<Header> added) {
        var headers = new ArrayList<>(record.headers());
        for (Header header : added) {
            headers.removeIf(old -> old.name().equalsIgnoreCase(header.name()));
        }
        headers.addAll(added);
        return new TopicRecord(
                record.key(),
                headers,
                record.timestampMillis(),
                record.notBeforeMillis(),
                record.value());
    }

    /** Adds room for the lengths and flags, and for header names that are not ASCII. */
    private static long encodedBytesMax(TopicRecord record) {
        long bytes = RecordBatch.bytesOf(record) + 16;
        for (Header header : record.headers()) {
            bytes += 8 + 2L * header.name().length();
        }
        return bytes;
    }

    private void logAdviceOnce() {
        if (!hasLoggedAdvice.get() && hasLoggedAdvice.compareAndSet(false, true)) {
            ClientLog.LOGGER.log(
                    Level.INFO,
                    "Traces do not continue to the consumers of plain entries, because those have no"
                            + " headers. To store them as records, call"
                            + " WalrusClientOptions.setTracingPolicy. The first record permanently"
                            + " raises the cluster to feature level 6.");
        }
    }

    /**
     * Starts the consumer span of an entry on a new duplicate of the consumer's context.
     *
     * @param group the name of the group, or null for a reader
     * @return null if the entry is not traced
     */
    @Nullable Span receive(
            Context consumer, String topic, @Nullable String group, RecordEntry entry) {
        VertxTracer<Object, Object> tracer = tracerOf(consumer);
        if (tracer == null || (policy == TracingPolicy.PROPAGATE && entry.headers().isEmpty())) {
            return null;
        }
        Span.Tags tags =
                tagsOf(topic, "process")
                        .add("messaging.destination.partition.id", entry.partition())
                        .add("messaging.message.id", entry.place());
        if (group != null) {
            tags.add("messaging.consumer.group.name", group);
        }
        if (entry instanceof TakenEntry taken) {
            tags.add("messaging.walrus.delivery_count", taken.deliveries());
        }
        return Span.receive(tracer, Contexts.duplicate(consumer), policy, tags, entry.record());
    }

    private Span.Tags tagsOf(String topic, String operation) {
        int partitionAt = topic.indexOf('@');
        Span.Tags tags =
                new Span.Tags()
                        .add("peer.service", "walrus")
                        .add("messaging.system", "walrus")
                        .add("messaging.operation.type", operation)
                        .add(
                                "messaging.destination.name",
                                partitionAt < 0 ? topic : topic.substring(0, partitionAt));
        return server == null
                ? tags
                : tags.add("server.address", server.host()).add("server.port", server.port());
    }
}
