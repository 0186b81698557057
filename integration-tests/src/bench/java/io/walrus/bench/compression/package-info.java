/** The {@code compression} suite, which compares three node processes with zstd alone. */
package io.walrus.bench.compression;
