package io.walrus.client;

import com.fasterxml.jackson.core.JsonStreamContext;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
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

    /** Stands for a class without keeping its loader alive. Each class has one instance. */
    private static final class ClassId {
        final boolean isBean;
        final boolean isGeneric;

        ClassId(Class<?> type) {
            this.isBean = JacksonWatcher.isBean(type);
            this.isGeneric = type.getTypeParameters().length > 0;
        }
    }

    private static final ClassValue<ClassId> IDS =
            new ClassValue<>() {
                @Override
                protected ClassId computeValue(Class<?> type) {
                    return new ClassId(type);
                }
            };

    /** Owns the outermost value. */
    private static final Object TOP = new Object();

    /**
     * A concrete class, and the field whose declared type it must be read as.
     *
     * @param owner the class with the field, or its own pair if it is generic
     */
    private record Pair(Object owner, String field, ClassId concrete) {}

    private enum Verdict {
        READABLE,
        /** It loses a field of some values. */
        DOUBTFUL,
        WRITE_ONLY
    }

    /** By the parts of their pairs, so that looking one up allocates nothing. */
    private final Map<Object, Map<String, Map<ClassId, Verdict>>> verdicts =
            new ConcurrentHashMap<>();

    private final AtomicInteger verdictCount = new AtomicInteger();
    private final Map<Object, JacksonProperties> properties = new ConcurrentHashMap<>();

    JacksonProperties propertiesOf(Class<?> type, Function<Class<?>, JacksonProperties> find) {
        JacksonProperties known = properties.get(IDS.get(type));
        if (known == null) {
            known = find.apply(type);
            if (properties.size() < ENTRIES_MAX) {
                properties.put(IDS.get(type), known);
            }
        }
        return known;
    }

    private @Nullable Verdict verdictOn(Object owner, String field, ClassId concrete) {
        return verdicts.getOrDefault(owner, Map.of()).getOrDefault(field, Map.of()).get(concrete);
    }

    private void remember(Pair pair, Verdict verdict) {
        if (verdictCount.get() >= ENTRIES_MAX) {
            return;
        }
        Verdict earlier =
                verdicts.computeIfAbsent(pair.owner(), first -> new ConcurrentHashMap<>())
                        .computeIfAbsent(pair.field(), first -> new ConcurrentHashMap<>())
                        .put(pair.concrete(), verdict);
        if (earlier == null) {
            verdictCount.incrementAndGet();
        }
    }

    /** Returns the innermost level at which a bean is being written, or null at the top. */
    private static @Nullable JsonStreamContext beanAround(@Nullable JsonStreamContext place) {
        for (JsonStreamContext level = place; level != null; level = level.getParent()) {
            Object value = level.inObject() ? level.getCurrentValue() : null;
            if (value != null && IDS.get(value.getClass()).isBean) {
                return level;
            }
        }
        return null;
    }

    private static Object ownerAt(@Nullable JsonStreamContext bean) {
        if (bean == null) {
            return TOP;
        }
        ClassId type = IDS.get(bean.getCurrentValue().getClass());
        if (!type.isGeneric) {
            return type;
        }
        JsonStreamContext outer = beanAround(bean.getParent());
        return new Pair(ownerAt(outer), fieldAt(outer), type);
    }

    private static String fieldAt(@Nullable JsonStreamContext bean) {
        return bean == null ? "" : Objects.requireNonNullElse(bean.getCurrentName(), "");
    }

    /** Collects the pairs of one value that are not known to be readable. */
    final class OpenPairs implements BiConsumer<Class<?>, JsonStreamContext> {

        private Map<Pair, Class<?>> open = Map.of();
        private boolean isWriteOnly;
        private boolean hasNew;

        @Override
        public void accept(Class<?> concrete, JsonStreamContext place) {
            JsonStreamContext bean = beanAround(place);
            Object owner = ownerAt(bean);
            Verdict verdict = verdictOn(owner, fieldAt(bean), IDS.get(concrete));
            if (verdict == null || verdict == Verdict.DOUBTFUL) {
                open = open.isEmpty() ? new HashMap<>() : open;
                open.put(new Pair(owner, fieldAt(bean), IDS.get(concrete)), concrete);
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
                            remember(pair, verdict);
                        }
                    });
        }
    }
}
