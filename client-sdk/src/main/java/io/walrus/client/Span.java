package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.spi.tracing.SpanKind;
import io.vertx.core.spi.tracing.TagExtractor;
import io.vertx.core.spi.tracing.VertxTracer;
import io.vertx.core.tracing.TracingPolicy;
import io.walrus.internal.ClientLog;
import io.walrus.protocol.TopicRecord;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A span of the Vert.x tracer, for sending entries or for handling one. Any thread may end it. */
final class Span {

    /** The tags of a span, which the tracer reads by index. */
    static final class Tags {
        private final List<Map.Entry<String, String>> all = new ArrayList<>();

        Tags add(String name, Object value) {
            all.add(Map.entry(name, value.toString()));
            return this;
        }
    }

    private static final TagExtractor<Tags> EXTRACTOR =
            new TagExtractor<>() {
                @Override
                public int len(Tags tags) {
                    return tags.all.size();
                }

                @Override
                public String name(Tags tags, int index) {
                    return tags.all.get(index).getKey();
                }

                @Override
                public String value(Tags tags, int index) {
                    return tags.all.get(index).getValue();
                }
            };

    private final VertxTracer<Object, Object> tracer;
    private final Context context;
    private final Object trace;
    private final boolean isSend;

    private Span(
            VertxTracer<Object, Object> tracer, Context context, Object trace, boolean isSend) {
        this.tracer = tracer;
        this.context = context;
        this.trace = trace;
        this.isSend = isSend;
    }

    /**
     * Starts a producer span, and adds the headers that identify it to the list.
     *
     * @return null if the policy does not ask for a span
     */
    static @Nullable Span send(
            VertxTracer<Object, Object> tracer,
            Context context,
            TracingPolicy policy,
            Tags tags,
            List<TopicRecord.Header> headers) {
        Object trace =
                tracer.sendRequest(
                        context,
                        SpanKind.MESSAGING,
                        policy,
                        tags,
                        "walrus_send",
                        (name, value) ->
                                headers.add(new TopicRecord.Header(name, Buffer.buffer(value))),
                        EXTRACTOR);
        return trace == null ? null : new Span(tracer, context, trace, true);
    }

    /**
     * Starts a consumer span for a record, and makes it the active span of the context.
     *
     * @return null if the policy does not ask for a span
     */
    static @Nullable Span receive(
            VertxTracer<Object, Object> tracer,
            Context context,
            TracingPolicy policy,
            Tags tags,
            TopicRecord record) {
        var headers = new ArrayList<Map.Entry<String, String>>();
        for (TopicRecord.Header header : record.headers()) {
            Buffer value = header.value();
            if (value != null) {
                headers.add(Map.entry(header.name(), value.toString()));
            }
        }
        try {
            Object trace =
                    tracer.receiveRequest(
                            context,
                            SpanKind.MESSAGING,
                            policy,
                            tags,
                            "walrus_receive",
                            headers,
                            EXTRACTOR);
            return trace == null ? null : new Span(tracer, context, trace, false);
        } catch (RuntimeException failure) {
            // Any producer can write these headers, so they must not stop a consumer.
            ClientLog.LOGGER.log(
                    Level.WARNING,
                    "The tracer failed to start a span, so an entry is handled without one",
                    failure);
            return null;
        }
    }

    /** Returns the context that the span was started on. */
    Context context() {
        return context;
    }

    /** Ends the span, which is marked as failed unless the failure is null. */
    void end(@Nullable Throwable failure) {
        var outcome = new Tags();
        if (failure != null) {
            outcome.add("error.type", Measurements.errorOf(failure));
        }
        if (isSend) {
            tracer.receiveResponse(context, outcome, trace, failure, EXTRACTOR);
        } else {
            tracer.sendResponse(context, outcome, trace, failure, EXTRACTOR);
        }
    }
}
