package io.walrus.client;

import com.fasterxml.jackson.core.JsonStreamContext;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers what the JSON codec has found out about classes, for one type and one configuration of
 * its mapper. Once it is full, further classes are examined each time. This class is thread-safe.
 */
final class JacksonVerdicts {

    private static final int ENTRIES_MAX = 4_096;

    /** Stands for a class without keeping its loader alive. */
    private static final ClassValue<Object> IDS =
            new ClassValue<>() {
                @Override
                protected Object computeValue(Class<?> type) {
                    return new Object();
                }
            };

    /**
     * A concrete class, and the field whose declared type it must be read as.
     *
     * @param owner the class with the field, or its own pair if it is generic; null at the top
     */
    private record Pair(@Nullable Object owner, @Nullable String field, Object concrete) {}

    private enum Verdict {
        READABLE,
        /** It loses a field of some values. */
        DOUBTFUL,
        WRITE_ONLY
    }

    private final Map<Pair, Verdict> verdicts = new ConcurrentHashMap<>();
    private final Map<Object, JacksonProperties> properties = new ConcurrentHashMap<>();

    JacksonProperties propertiesOf(Class<?> type, Function<Class<?>, JacksonProperties> find) {
        JacksonProperties known = properties.get(IDS.get(type));
        return known != null ? known : remember(properties, IDS.get(type), find.apply(type));
    }

    private static <K, V> V remember(Map<K, V> cache, K key, V value) {
        if (cache.size() < ENTRIES_MAX) {
            cache.put(key, value);
        }
        return value;
    }

    private static Pair pairOf(Class<?> concrete, JsonStreamContext place) {
        for (JsonStreamContext level = place; level != null; level = level.getParent()) {
            Object owner = level.inObject() ? level.getCurrentValue() : null;
            if (owner != null && JacksonWatcher.isBean(owner.getClass())) {
                Class<?> type = owner.getClass();
                boolean isGeneric = type.getTypeParameters().length > 0;
                return new Pair(
                        isGeneric ? pairOf(type, level.getParent()) : IDS.get(type),
                        level.getCurrentName(),
                        IDS.get(concrete));
            }
        }
        return new Pair(null, null, IDS.get(concrete));
    }

    /** Collects the pairs of one value that are not known to be readable. */
    final class OpenPairs implements BiConsumer<Class<?>, JsonStreamContext> {

        private final Map<Pair, Class<?>> open = new HashMap<>();
        private boolean isWriteOnly;
        private boolean hasNew;

        @Override
        public void accept(Class<?> concrete, JsonStreamContext place) {
            Pair pair = pairOf(concrete, place);
            Verdict verdict = verdicts.get(pair);
            if (verdict == null || verdict == Verdict.DOUBTFUL) {
                open.put(pair, concrete);
            }
            hasNew |= verdict == null;
            isWriteOnly |= verdict == Verdict.WRITE_ONLY;
        }

        boolean needCheck() {
            return !open.isEmpty() && !isWriteOnly;
        }

        boolean hasNew() {
            return hasNew;
        }

        void markReadableExcept(Set<Class<?>> doubtful) {
            mark(doubtful::contains, Verdict.DOUBTFUL);
            mark(concrete -> !doubtful.contains(concrete), Verdict.READABLE);
        }

        void markWriteOnly(Class<?> type) {
            mark(type::isAssignableFrom, Verdict.WRITE_ONLY);
        }

        private void mark(Predicate<Class<?>> which, Verdict verdict) {
            open.forEach(
                    (pair, concrete) -> {
                        if (which.test(concrete)) {
                            remember(verdicts, pair, verdict);
                        }
                    });
        }
    }
}
