package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.streams.Pipe;
import io.vertx.core.streams.ReadStream;
import io.vertx.core.streams.WriteStream;
import java.util.stream.Collector;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link TopicReader} whose entries are decoded. {@link TypedTopic#reader} creates it.
 *
 * <p>A record that cannot be decoded ends the stream with a {@link RecordDecodeException}, and a
 * named cursor is not committed past it.
 */
@SuppressWarnings("exports")
public final class TypedReader<K, V> implements ReadStream<TypedEntry<K, V>> {

    private final TypedTopic<K, V> topic;
    private final TopicReader reader;

    TypedReader(TypedTopic<K, V> topic, TopicReader reader) {
        this.topic = topic;
        this.reader = reader;
    }

    /** Sets the handler for entries and starts the stream. Null stops the stream permanently. */
    @Override
    public TypedReader<K, V> handler(@Nullable Handler<TypedEntry<K, V>> handler) {
        reader.handler(handler == null ? null : entry -> handler.handle(topic.decode(entry)));
        return this;
    }

    @Override
    public TypedReader<K, V> pause() {
        reader.pause();
        return this;
    }

    @Override
    public TypedReader<K, V> resume() {
        reader.resume();
        return this;
    }

    @Override
    public TypedReader<K, V> fetch(long amount) {
        reader.fetch(amount);
        return this;
    }

    @Override
    public TypedReader<K, V> endHandler(@Nullable Handler<Void> handler) {
        reader.endHandler(handler);
        return this;
    }

    @Override
    public TypedReader<K, V> exceptionHandler(@Nullable Handler<Throwable> handler) {
        reader.exceptionHandler(handler);
        return this;
    }

    /** Sets the handler for {@linkplain TopicReader#missedHandler removed entries}. */
    public TypedReader<K, V> missedHandler(@Nullable Handler<Long> handler) {
        reader.missedHandler(handler);
        return this;
    }

    /** Commits the named cursor, as {@link TopicReader#commit} does. */
    public Future<Void> commit() {
        return reader.commit();
    }

    @Override
    public <R, A> Future<R> collect(Collector<TypedEntry<K, V>, A, R> collector) {
        return reader.collect(Collectors.mapping(topic::decode, collector));
    }

    @Override
    public Pipe<TypedEntry<K, V>> pipe() {
        return reader.committing(ReadStream.super.pipe());
    }

    @Override
    public Future<Void> pipeTo(WriteStream<TypedEntry<K, V>> destination) {
        return pipe().to(destination);
    }

    @Override
    public Stream<TypedEntry<K, V>> blockingStream() {
        return BlockingDestination.streamOf(pipe()).onClose(() -> handler(null));
    }
}
