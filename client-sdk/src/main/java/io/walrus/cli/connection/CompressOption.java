package io.walrus.cli.connection;

import io.walrus.cli.output.CliFailure;
import io.walrus.client.Compression;
import io.walrus.client.WalrusClientOptions;
import picocli.CommandLine.Option;

/** The option with which a command compresses the entries that it sends. */
public final class CompressOption {
    @Option(
            names = "--compress",
            paramLabel = "CODEC",
            description = "Compress batches with gzip, snappy, lz4 or zstd before sending them.")
    private Compression compression = Compression.NONE;

    public boolean isGiven() {
        return compression != Compression.NONE;
    }

    /** Returns a copy of the options with this codec. */
    WalrusClientOptions addTo(WalrusClientOptions options) {
        try {
            return new WalrusClientOptions(options).setCompression(compression);
        } catch (IllegalArgumentException missing) {
            throw CliFailure.misused(String.valueOf(missing.getMessage()));
        }
    }
}
