package io.walrus.node.storage.keys;

/**
 * The thresholds of the index. They follow the size of a packed block, so that a simulation with
 * small blocks reaches all of them. The comments give the defaults.
 */
record RunSizes(int blockBytes) {
    /** 8 KiB. Each load scans a shorter end of the open segment again. */
    int indexedBytesMin() {
        return blockBytes / 8;
    }

    /** 256, which take 2 KiB. */
    int pagePostings() {
        return Math.max(2, blockBytes / 256);
    }

    /** 8,192, which take 64 KiB. */
    int cachedPostingsMax() {
        return Math.max(4, pagePostings() * pagePostings() / 8);
    }

    /** Whether a run should be stored, because it is large or took a scan of 4 MiB. */
    boolean isFull(KeyRun run) {
        return run.postingCount >= cachedPostingsMax() || run.scannedBytes >= 64L * blockBytes;
    }

    /** About 17 million, which take 128 MiB on disk and 512 KiB in the cache. */
    long storedPostingsMax() {
        return 65_536L * pagePostings();
    }
}
