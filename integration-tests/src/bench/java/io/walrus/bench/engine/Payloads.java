package io.walrus.bench.engine;

import java.util.SplittableRandom;

/**
 * The entries of a run: by default 500 to 1,024 pseudo-random bytes, the same for all engines.
 *
 * <p>The pool stays in the cache, so making entries costs nothing. A topic and a number determine
 * an entry, so a reader can check every byte without keeping a copy. Thread-safe, because the
 * arrays are never written again.
 */
public final class Payloads {
    public static final int BYTES_MIN = 500;
    public static final int BYTES_MAX = 1024;
    public static final int BYTES_MEAN = (BYTES_MIN + BYTES_MAX) / 2;
    private static final int POOL = 1024;

    private final byte[][] pool = new byte[POOL][];

    public Payloads(long seed) {
        this(seed, BYTES_MIN, BYTES_MAX);
    }

    /** Creates entries of other sizes; both bounds are inclusive. */
    public Payloads(long seed, int bytesMin, int bytesMax) {
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < POOL; i++) {
            pool[i] = new byte[random.nextInt(bytesMin, bytesMax + 1)];
            random.nextBytes(pool[i]);
        }
    }

    /** The entry that is number {@code index} of its topic. */
    public byte[] at(int topic, long index) {
        return pool[(int) ((topic * 31L + index) & (POOL - 1))];
    }
}
