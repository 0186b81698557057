package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A {@link TableView} as a map, which decodes each key or value when it is read. */
final class TableMap<K, V> extends AbstractMap<K, V> {

    private final TableView view;
    private final Function<Object, @Nullable Buffer> keyBytes;
    private final Function<RecordEntry, K> keyOf;
    private final Function<RecordEntry, V> valueOf;

    TableMap(
            TableView view,
            Function<Object, @Nullable Buffer> keyBytes,
            Function<RecordEntry, K> keyOf,
            Function<RecordEntry, V> valueOf) {
        this.view = view;
        this.keyBytes = keyBytes;
        this.keyOf = keyOf;
        this.valueOf = valueOf;
    }

    @Override
    public @Nullable V get(@Nullable Object key) {
        RecordEntry row = find(key);
        return row == null ? null : valueOf.apply(row);
    }

    @Override
    public boolean containsKey(@Nullable Object key) {
        return find(key) != null;
    }

    @Override
    public Set<K> keySet() {
        return new Rows<>(keyOf) {
            @Override
            public boolean contains(@Nullable Object key) {
                return containsKey(key);
            }
        };
    }

    @Override
    public Set<Map.Entry<K, V>> entrySet() {
        return new Rows<>(row -> Map.entry(keyOf.apply(row), valueOf.apply(row)));
    }

    /** The wrapper hides that the rows are a set, since values may repeat. */
    @Override
    public Collection<V> values() {
        return Collections.unmodifiableCollection(new Rows<>(valueOf));
    }

    private @Nullable RecordEntry find(@Nullable Object key) {
        Buffer bytes = key == null ? null : keyBytes.apply(key);
        return bytes == null ? null : view.entry(bytes);
    }

    /** One element for each key of the table. */
    private class Rows<T> extends AbstractSet<T> {
        private final Function<RecordEntry, T> element;

        Rows(Function<RecordEntry, T> element) {
            this.element = element;
        }

        @Override
        public int size() {
            return view.keys().size();
        }

        @Override
        public Iterator<T> iterator() {
            return view.keys().stream()
                    .map(view::entry)
                    .filter(Objects::nonNull)
                    .map(element)
                    .iterator();
        }

        /** The default would promise a size, which may change during the stream. */
        @Override
        public Spliterator<T> spliterator() {
            return Spliterators.spliteratorUnknownSize(iterator(), Spliterator.CONCURRENT);
        }
    }
}
