package io.walrus.internal;

import java.util.Map;
import java.util.Optional;

/**
 * Marks a record that {@code ReportJson} reads strictly, because stored data depends on its values.
 *
 * <p>Every key is required, unless its component is optional, a {@link NullableKey}, or annotated
 * with {@code OmitEmpty}. A key that is added later must therefore be one of those. Lists and maps
 * must not contain null.
 */
public interface JsonDocument {

    /** Marks a nested record that is written as an array of its components. */
    interface Tuple extends JsonDocument {}

    /**
     * Holds the keys that a record has no component for, so that writing the record preserves what
     * a newer release has added. It must be the last component.
     */
    record UnknownKeys(Map<String, ?> values) {
        public static final UnknownKeys NONE = new UnknownKeys(Map.of());
    }

    /** A component for which a missing key and a null value have different meanings. */
    record NullableKey<T>(boolean exists, Optional<T> value) {
        public static <T> NullableKey<T> missing() {
            return new NullableKey<>(false, Optional.empty());
        }

        /** Returns a key that exists, and is null if the value is empty. */
        public static <T> NullableKey<T> of(Optional<T> value) {
            return new NullableKey<>(true, value);
        }
    }
}
