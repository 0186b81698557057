package io.walrus.node.storage.keys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class HashFilterTest {
    private static final int KEYS = 10_000;

    @Test
    void passesEveryAddedHashAndFewOthers() {
        var random = new Random(1);
        long[] hashes = random.longs(KEYS).toArray();
        var filter = new HashFilter(KEYS);
        LongStream.of(hashes).forEach(hash -> filter.add(Postings.of(hash, random.nextInt(KEYS))));

        assertThat(LongStream.of(hashes))
                .allMatch(hash -> filter.mayHaveHashOf(Postings.of(hash, 0)));
        assertThat(
                        random.longs(KEYS)
                                .filter(hash -> filter.mayHaveHashOf(Postings.of(hash, 0)))
                                .count())
                .isLessThan(KEYS / 15);
    }
}
