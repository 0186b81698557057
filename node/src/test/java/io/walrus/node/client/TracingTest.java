package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.json.JsonObject;
import io.vertx.core.tracing.TracingPolicy;
import io.vertx.tracing.opentelemetry.OpenTelemetryTracingFactory;
import io.walrus.client.Entry;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.Place;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicWriter;
import io.walrus.client.TopicWriterOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.client.bus.EventBusBridgeOptions;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Traces continue from producers to consumers, with the OpenTelemetry SDK and a real node. */
@Tag("slow")
class TracingTest {

    private static final String SEND = "walrus_send";
    private static final String RECEIVE = "walrus_receive";
    private static final Buffer EGGS = Buffer.buffer("two eggs");
    private static final Queue<SpanData> SPANS = new ConcurrentLinkedQueue<>();
    private static final AtomicInteger TOPICS = new AtomicInteger();
    private static final OpenTelemetrySdk SDK =
            OpenTelemetrySdk.builder()
                    .setTracerProvider(
                            SdkTracerProvider.builder()
                                    .addSpanProcessor(SimpleSpanProcessor.create(new Exporter()))
                                    .build())
                    .setPropagators(
                            ContextPropagators.create(W3CTraceContextPropagator.getInstance()))
                    .build();

    private static Vertx vertx;
    private static NodeFixture fixture;
    private static WalrusClient client;

    private final String topic = "traced" + TOPICS.incrementAndGet();

    @BeforeAll
    static void start(@TempDir Path dir) {
        vertx = Vertx.builder().withTracer(new OpenTelemetryTracingFactory(SDK)).build();
        fixture = NodeFixture.start(dir);
        client = connect(fixture, TracingPolicy.PROPAGATE);
    }

    @AfterAll
    static void stop() {
        await(vertx.close());
        fixture.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"put", "append", "appendBatch", "appendRecord", "writer", "embedded"})
    void traceContinuesFromTheProducerToTheWorker(String way) {
        work(entry -> Future.succeededFuture());

        Span root =
                traced(
                        () ->
                                switch (way) {
                                    case "put" -> client.put(topic, EGGS);
                                    case "append" -> client.append(topic, EGGS);
                                    case "appendBatch" -> client.appendBatch(topic, List.of(EGGS));
                                    case "appendRecord" ->
                                            client.appendRecord(
                                                    topic, TopicRecord.of("key", "two eggs"));
                                    case "writer" -> client.writer(topic).write(EGGS);
                                    default ->
                                            fixture.node()
                                                    .client(
                                                            new WalrusClientOptions()
                                                                    .setTracingPolicy(
                                                                            TracingPolicy
                                                                                    .PROPAGATE))
                                                    .put(topic, EGGS);
                                });

        SpanData received = spans(root, RECEIVE, 1).get(0);
        SpanData sent = spans(root, SEND, 1).get(0);
        assertThat(sent.getKind()).isEqualTo(SpanKind.PRODUCER);
        assertThat(sent.getParentSpanId()).isEqualTo(root.getSpanContext().getSpanId());
        assertThat(tag(sent, "messaging.destination.name")).isEqualTo(topic);
        assertThat(received.getKind()).isEqualTo(SpanKind.CONSUMER);
        assertThat(received.getParentSpanId()).isEqualTo(sent.getSpanId());
        assertThat(tag(received, "messaging.consumer.group.name")).isEqualTo("workers");
        assertThat(tag(received, "messaging.message.id")).isEqualTo("1:0");
        assertThat(tag(received, "error.type")).isNull();
        assertThat(await(client.get(topic))).contains(EGGS);
    }

    @Test
    void batchHasOneProducerSpanAndAConsumerSpanForEachEntry() {
        await(client.setPartitions(topic, 3));
        work(entry -> Future.succeededFuture());

        Span root =
                traced(
                        () ->
                                client.appendRecords(
                                        topic,
                                        List.of(
                                                TopicRecord.of("a", "1"),
                                                TopicRecord.of("b", "2"),
                                                TopicRecord.of(EGGS))));

        SpanData sent = spans(root, SEND, 1).get(0);
        assertThat(tag(sent, "messaging.batch.message_count")).isEqualTo("3");
        assertThat(spans(root, RECEIVE, 3))
                .map(SpanData::getParentSpanId)
                .containsOnly(sent.getSpanId());
    }

    @Test
    void writerKeepsTheTracesOfOneBatchApart() {
        Map<String, String> traceByPayload = new ConcurrentHashMap<>();
        work(
                entry -> {
                    traceByPayload.put(
                            entry.payload().toString(),
                            Span.current().getSpanContext().getTraceId());
                    return Future.succeededFuture();
                });
        TopicWriter writer =
                client.writer(
                        topic,
                        new TopicWriterOptions().setLingerMillis(1_000).setBatchEntriesMax(2));
        Span first = root();
        Span second = root();

        await(
                Future.all(
                        inside(first, () -> writer.write(Buffer.buffer("first"))),
                        inside(second, () -> writer.write(Buffer.buffer("second")))));

        spans(first, RECEIVE, 1);
        spans(second, RECEIVE, 1);
        spans(second, SEND, 1);
        assertThat(traceByPayload)
                .isEqualTo(
                        Map.of(
                                "first",
                                first.getSpanContext().getTraceId(),
                                "second",
                                second.getSpanContext().getTraceId()));
    }

    @Test
    void callsOfABlockingHandlerContinueTheTraceAndReplaceTheOldHeader() {
        String next = topic + ".next";
        await(client.register(next));
        TopicGroup group = group();
        await(
                vertx.deployVerticle(
                        context ->
                                Future.succeededFuture(
                                        group.work(
                                                new GroupWorkerOptions(),
                                                entry ->
                                                        client.state(topic)
                                                                .compose(
                                                                        state ->
                                                                                client.appendRecord(
                                                                                        next,
                                                                                        entry
                                                                                                .record())))),
                        new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER)));

        Span root = traced(() -> client.put(topic, EGGS));

        SpanData received = spans(root, RECEIVE, 1).get(0);
        SpanData forwarded =
                spans(root, SEND, 2).stream()
                        .filter(span -> next.equals(tag(span, "messaging.destination.name")))
                        .findFirst()
                        .orElseThrow();
        assertThat(forwarded.getParentSpanId()).isEqualTo(received.getSpanId());
        assertThat(first(client, next).headers())
                .singleElement()
                .satisfies(
                        header ->
                                assertThat(String.valueOf(header.value()))
                                        .contains(forwarded.getSpanId()));
    }

    @Test
    void failureMarksTheSpanAndTheRedeliveryStaysInTheTrace() {
        work(
                entry ->
                        entry.deliveries() == 1
                                ? Future.failedFuture(new IllegalStateException("card refused"))
                                : Future.succeededFuture());

        List<SpanData> received = spans(traced(() -> client.put(topic, EGGS)), RECEIVE, 2);

        assertThat(received)
                .map(span -> tag(span, "messaging.walrus.delivery_count"))
                .containsExactly("1", "2");
        assertThat(received)
                .map(span -> tag(span, "error.type"))
                .containsExactly("java.lang.IllegalStateException", null);
        assertThat(received.get(0).getEvents()).singleElement().asString().contains("exception");
    }

    @Test
    void refusedAndInvalidAppendsEndTheirSpans() {
        Span refused = root();
        Span invalid = root();

        assertThatThrownBy(
                        () ->
                                await(
                                        inside(
                                                refused,
                                                () ->
                                                        client.put(
                                                                topic,
                                                                Buffer.buffer(new byte[2 << 20])))))
                .isInstanceOf(WalrusClientException.class);
        assertThatThrownBy(
                        () -> await(inside(invalid, () -> client.appendRecords(topic, List.of()))))
                .isInstanceOf(IllegalArgumentException.class);

        assertThat(tag(spans(refused, SEND, 1).get(0), "error.type")).isEqualTo("INVALID");
        assertThat(tag(spans(invalid, SEND, 1).get(0), "error.type"))
                .endsWith("IllegalArgumentException");
    }

    @Test
    void streamsRunTheirHandlersInsideTheSpan() {
        TopicGroup group = group();
        Queue<String> current = new ConcurrentLinkedQueue<>();
        Span root = traced(() -> client.put(topic, EGGS));

        client.reader(topic, new TopicReaderOptions().setEndingAtEnd(true))
                .handler(entry -> current.add(Span.current().getSpanContext().getSpanId()));
        group.stream(new TakeOptions())
                .exceptionHandler(failure -> {})
                .handler(
                        entry -> {
                            current.add(Span.current().getSpanContext().getSpanId());
                            throw new ArithmeticException();
                        });

        List<SpanData> received = spans(root, RECEIVE, 2);
        assertThat(received).map(SpanData::getSpanId).containsExactlyInAnyOrderElementsOf(current);
        assertThat(received)
                .map(span -> tag(span, "error.type"))
                .containsExactlyInAnyOrder(null, "java.lang.ArithmeticException");
    }

    @Test
    void busMessagesThatWaitForTheirTopicKeepTheirOwnTraces() {
        var bus = DurableEventBus.create(vertx, client, new DurableEventBusOptions());
        Span first = root();
        Span second = root();

        // Both are sent in one turn of the event loop, so the topic cannot exist yet.
        await(
                inside(
                        first,
                        () ->
                                Future.all(
                                        bus.send(topic, "first"),
                                        within(second, () -> bus.send(topic, "second")))));
        await(bus.consumer(topic, message -> Future.succeededFuture()));

        for (Span root : List.of(first, second)) {
            assertThat(spans(root, RECEIVE, 1).get(0).getParentSpanId())
                    .isEqualTo(spans(root, SEND, 1).get(0).getSpanId());
        }
        assertThat(first(client, topic).payload().toString()).doesNotContain("traceparent");
    }

    @Test
    void traceCrossesTheBridgeInBothDirections() {
        var bus = DurableEventBus.create(vertx, client, new DurableEventBusOptions());
        Promise<String> traceId = Promise.promise();
        vertx.eventBus()
                .consumer(
                        topic + ".out",
                        message -> {
                            traceId.tryComplete(Span.current().getSpanContext().getTraceId());
                            message.reply(null);
                        });
        await(
                bus.bridge(
                        new EventBusBridgeOptions()
                                .addToTopic(topic + ".in", topic)
                                .addFromTopic(topic, topic + ".out")));

        Span root = traced(() -> vertx.eventBus().request(topic + ".in", "two eggs"));

        assertThat(await(traceId.future())).isEqualTo(root.getSpanContext().getTraceId());
    }

    @Test
    void withoutAPolicyOnlyRecordsCarryTheTraceAndTheFeatureLevelStays(@TempDir Path dir) {
        try (NodeFixture fresh =
                NodeFixture.start(
                        dir, draft -> draft.initialFeatureLevel = FeatureLevel.REPLICAS)) {
            WalrusClient upgraded = connect(fresh, null);
            await(upgraded.register(topic));
            var bus = DurableEventBus.create(vertx, upgraded, new DurableEventBusOptions());

            Span plain =
                    traced(
                            () ->
                                    Future.all(
                                            upgraded.put(topic, EGGS),
                                            upgraded.append(topic, EGGS),
                                            upgraded.appendBatch(topic, List.of(EGGS, EGGS)),
                                            upgraded.writer(topic).write(EGGS),
                                            bus.send(topic, "two eggs")));

            spans(plain, SEND, 5);
            assertThat(fresh.node().view().featureLevel()).isLessThan(FeatureLevel.RECORDS);

            Span keyed = traced(() -> upgraded.appendRecord(topic, TopicRecord.of("key", "value")));
            upgraded.reader(topic, new TopicReaderOptions().setEndingAtEnd(true))
                    .handler(entry -> {});
            spans(keyed, RECEIVE, 1);
            spans(plain, RECEIVE, 0);
            await(upgraded.close());
        }
    }

    @Test
    void policyDecidesWhichAppendsAreTraced() {
        for (TracingPolicy policy : TracingPolicy.values()) {
            WalrusClient some = connect(fixture, policy);
            String inside = topic + policy + ".inside";
            String outside = topic + policy + ".outside";
            await(Future.all(some.register(inside), some.register(outside)));

            traced(() -> some.put(inside, EGGS));
            await(some.put(outside, EGGS));

            assertThat(first(some, inside).record().isPlain())
                    .isEqualTo(policy == TracingPolicy.IGNORE);
            assertThat(first(some, outside).record().isPlain())
                    .isEqualTo(policy != TracingPolicy.ALWAYS);
        }
    }

    @Test
    void entryWithoutRoomForTheHeadersIsStoredWithoutThem() {
        await(client.register(topic));
        Buffer large = Buffer.buffer(new byte[(1 << 20) - 90]);

        traced(() -> client.put(topic, large));

        assertThat(first(client, topic).record()).isEqualTo(TopicRecord.of(large));
    }

    @Test
    void malformedTraceHeadersDoNotStopAWorker() {
        Promise<Boolean> isTraced = Promise.promise();
        work(
                entry ->
                        Future.succeededFuture(
                                isTraced.tryComplete(Span.current().getSpanContext().isValid())));

        await(
                client.appendRecord(
                        topic,
                        TopicRecord.of(EGGS)
                                .withHeader("traceparent", Buffer.buffer(new byte[] {-1, 0}))
                                .withHeader("tracestate", (Buffer) null)));

        assertThat(await(isTraced.future())).isFalse();
    }

    @Test
    void policyHasAJsonForm() {
        var json = new WalrusClientOptions().setTracingPolicy(TracingPolicy.ALWAYS).toJson();

        assertThat(new WalrusClientOptions(json).getTracingPolicy())
                .isEqualTo(TracingPolicy.ALWAYS);
        assertThatThrownBy(() -> new WalrusClientOptions(JsonObject.of("tracingPolicy", "on")))
                .hasMessageContaining("expected IGNORE, PROPAGATE or ALWAYS, got on");
    }

    private static WalrusClient connect(NodeFixture to, @Nullable TracingPolicy policy) {
        return WalrusClient.create(
                vertx,
                new WalrusClientOptions()
                        .setAddresses("127.0.0.1:" + to.node().clientPort())
                        .setTracingPolicy(policy));
    }

    private TopicGroup group() {
        await(client.register(topic));
        TopicGroup group = client.group(topic, "workers");
        await(group.create(new TopicGroupOptions()));
        return group;
    }

    private void work(Function<TakenEntry, Future<?>> handler) {
        group().work(new GroupWorkerOptions().setDelayMillis(1), handler)
                .exceptionHandler(failure -> {});
    }

    private static Entry first(WalrusClient from, String name) {
        return await(from.readRecords(name, Place.FIRST, 1)).entries().get(0);
    }

    private static Span root() {
        return SDK.getTracer("test").spanBuilder("request").setNoParent().startSpan();
    }

    /** Completes a call inside a new trace, and returns the trace's root span. */
    private static Span traced(Supplier<Future<?>> call) {
        Span root = root();
        await(inside(root, call));
        return root;
    }

    private static Future<?> inside(Span span, Supplier<Future<?>> call) {
        Promise<Void> turn = Promise.promise();
        Future<?> done = turn.future().compose(started -> within(span, call).mapEmpty());
        vertx.runOnContext(started -> turn.complete());
        return done;
    }

    /**
     * Calls at once, on a duplicated context whose active span is the given one, as a server does.
     */
    @SuppressWarnings(
            "MustBeClosedChecker") // The span stays active for as long as the context lives.
    private static Future<?> within(Span span, Supplier<Future<?>> call) {
        ContextInternal request = ContextInternal.current().unwrap().duplicate();
        ContextInternal previous = request.beginDispatch();
        try {
            Scope _ = span.makeCurrent();
            return call.get();
        } finally {
            request.endDispatch(previous);
        }
    }

    /** Waits until exactly this many spans with the name have ended in the root's trace. */
    private static List<SpanData> spans(Span root, String name, int count) {
        String trace = root.getSpanContext().getTraceId();
        return Awaitility.await()
                .until(
                        () ->
                                SPANS.stream()
                                        .filter(
                                                span ->
                                                        span.getTraceId().equals(trace)
                                                                && span.getName().equals(name))
                                        .toList(),
                        found -> found.size() == count);
    }

    private static @Nullable String tag(SpanData span, String name) {
        return span.getAttributes().get(AttributeKey.stringKey(name));
    }

    private static final class Exporter implements SpanExporter {
        @Override
        public CompletableResultCode export(Collection<SpanData> spans) {
            SPANS.addAll(spans);
            return CompletableResultCode.ofSuccess();
        }

        @Override
        public CompletableResultCode flush() {
            return CompletableResultCode.ofSuccess();
        }

        @Override
        public CompletableResultCode shutdown() {
            return CompletableResultCode.ofSuccess();
        }
    }
}
