package io.walrus.node.storage.keys;

/**
 * The thresholds of the index. They follow the size of a packed block, so that a simulation with
 * small blocks reaches all of them. The comments give the defaults.
 */
record RunSizes(int blockBytes) {
    /** 4 KiB. Each load scans a shorter end of the open segment again. */
    int indexedBytesMin() {
        return blockBytes / 16;
    }

    /** 4 KiB. A lookup reads one page of each run. */
    int pageBytes() {
        return Math.max(32, blockBytes / 16);
    }

    /** 512, so that their fences fill another page. */
    int groupPages() {
        return pageBytes() / Long.BYTES;
    }

    /** 64 KiB. A run in memory is stored at this size. */
    int growingBytesMax() {
        return blockBytes;
    }

    /** 4 MiB. It limits both the scan that a restart costs, and the runs in memory. */
    long unstoredBytesMax() {
        return 64L * blockBytes;
    }

    /** 262,144. Most runs are this small, and each has records of only a few keys. */
    int filteredPostingsMax() {
        return 4 * blockBytes;
    }

    /** 4 GiB. All other merges wait while such a run is written. */
    long storedBytesMax() {
        return 65_536L * pageBytes() * Math.min(16, groupPages());
    }
}
