package io.walrus.node.segment.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KeyMapTest {

    private final KeyHash hash = new KeyHash(1, 2);
    private final long[] out = new long[2];

    @ParameterizedTest
    @CsvSource({"200, 1, 600", "200, 5, 100", "50000, 50000, 1", "200000, 50000, 6"})
    void findsTheLatestRecordOfEveryKeyWithinItsMemory(int keys, int keysMax, int scansMax) {
        var map = new KeyMap(keysMax);
        long emptyBytes = map.memoryBytes();
        var latest = new BitSet();
        int scans = 0;
        do {
            scans++;
            for (int record = 0; record < 2 * keys; record++) {
                hash.hash(ByteBuffer.allocate(4).putInt(record % keys), 0, 4, out, 0);
                map.put(out[0], out[1], record);
            }
            assertThat(map.memoryBytes())
                    .isLessThanOrEqualTo(2 * emptyBytes + (long) keysMax * KeyMap.BYTES_PER_KEY);
        } while (map.nextSlice(latest::set));

        assertThat(latest.cardinality()).isEqualTo(keys);
        assertThat(latest.nextSetBit(0)).isEqualTo(keys);
        assertThat(scans).isLessThanOrEqualTo(scansMax);
    }

    @Test
    void keysThatALowerLimitDropsAreLeftToALaterSlice() {
        int keys = 20_000;
        long bytesMax = keys / 3L * KeyMap.BYTES_PER_KEY;
        var map = new KeyMap(keys);
        long emptyBytes = map.memoryBytes();
        var latest = new BitSet();
        var absent = new BitSet();
        do {
            for (int key = 0; key < 2 * keys; key += 2) {
                hash.hash(ByteBuffer.allocate(4).putInt(key), 0, 4, out, 0);
                map.put(out[0], out[1], key);
            }
            map.limitTo(bytesMax);
            assertThat(map.memoryBytes()).isLessThanOrEqualTo(2 * emptyBytes + bytesMax);
            for (int key = 0; key < 2 * keys; key++) {
                hash.hash(ByteBuffer.allocate(4).putInt(key), 0, 4, out, 0);
                absent.set(key, absent.get(key) || map.lacks(out[0], out[1]));
            }
        } while (map.nextSlice(latest::set));

        assertThat(latest.cardinality()).isEqualTo(keys);
        assertThat(absent.cardinality()).isEqualTo(keys);
        assertThat(absent.intersects(latest)).isFalse();
    }

    /** With few keys, one step of narrowing can leave a wide slice nearly empty. */
    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void smallMapsReportEveryKeyOnceWhereverItsHashFalls() {
        for (int seed = 0; seed < 500; seed++) {
            long[] highs = new Random(seed).longs(4 + seed % 5).toArray();

            assertThat(valuesOf(new KeyMap(3), highs))
                    .as("seed %d", seed)
                    .containsExactlyInAnyOrder(IntStream.range(0, highs.length).toArray());
        }
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void keysThatNoSliceCanSeparateExceedTheLimit() {
        assertThat(valuesOf(new KeyMap(1), 0, 0, 0)).containsExactlyInAnyOrder(0, 1, 2);
    }

    /** Puts a key for each high half in every slice, with its index as the value. */
    private static int[] valuesOf(KeyMap map, long... highs) {
        IntStream.Builder values = IntStream.builder();
        do {
            for (int key = 0; key < highs.length; key++) {
                map.put(highs[key], key, key);
            }
        } while (map.nextSlice(values));
        return values.build().toArray();
    }

    @Test
    void fewKeysTakeLittleMemoryAndDifferInEitherHalfOfTheirHash() {
        var map = new KeyMap(10_000_000);
        map.put(1, 2, 0);

        assertThat(map.lacks(1, 2)).isFalse();
        assertThat(map.lacks(1, 2 + (1L << 40))).isTrue();
        assertThat(map.lacks(3, 2)).isTrue();
        assertThat(map.memoryBytes()).isLessThan(10_000);
    }

    @Test
    void hashDependsOnEveryByteAndTheLengthButNotOnTheBuffer() {
        var hashes = new HashSet<List<Long>>();
        int keys = 0;
        for (int length = 0; length < 20; length++) {
            for (int changed = -1; changed < length; changed++, keys++) {
                var key = new byte[length];
                if (changed >= 0) {
                    key[changed] = (byte) 0x80;
                }
                hash.hash(ByteBuffer.wrap(key), 0, length, out, 0);
                List<Long> plain = List.of(out[0], out[1]);
                hashes.add(plain);

                ByteBuffer other = ByteBuffer.allocateDirect(32).order(ByteOrder.LITTLE_ENDIAN);
                hash.hash(other.put(3, key), 3, 3 + length, out, 0);
                assertThat(List.of(out[0], out[1])).isEqualTo(plain);
            }
        }
        assertThat(hashes).hasSize(keys);
    }
}
