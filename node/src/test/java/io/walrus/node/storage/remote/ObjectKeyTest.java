package io.walrus.node.storage.remote;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ObjectKeyTest {
    private static final String RANDOM = "0123456789abcdef";
    private final ObjectKey manifest = new ObjectKey("o", 7, 999, 2_000, RANDOM);

    @Test
    void manifestNamesEveryGroupOfItsSegments() {
        assertThat(ObjectKey.parse("o/7/0/999-2000-" + RANDOM)).contains(manifest);
        assertThat(manifest.prefixesOf("p")).containsExactly("p/7/0/", "p/7/1/", "p/7/2/");
    }

    @ParameterizedTest
    @CsvSource({
        "o/7/0/999-999-%s, true",
        "p/7/2/2000-2000-%s, true",
        "o/7/0/998-999-%s, false",
        "o/7/2/2000-2001-%s, false",
        "o/8/0/999-999-%s, false",
        "o/7/1/999-999-%s, false",
        "o/7/0/999-999-%s.bak, false",
        "o/7/0/999-99999999999-%s, false"
    })
    void coversOnlyWellFormedKeysOfItsOwnSegments(String form, boolean isCovered) {
        assertThat(manifest.covers(form.formatted(RANDOM))).isEqualTo(isCovered);
    }
}
