package io.walrus.metadata.raft.storage;

import io.walrus.metadata.BootHistory;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.codec.MetadataFormatException;
import io.walrus.metadata.raft.MetadataStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The small files that say which store a metadata directory is. Each is replaced atomically, so
 * reading needs no lock; writing needs that of the {@link MemberDirectory}. Blocking.
 */
public final class StoreFiles {
    private static final System.Logger LOG = System.getLogger(StoreFiles.class.getName());

    static final String IDENTITY = "identity.json";
    static final String BOOTS = "boots.json";
    static final String REJOIN = "rejoin.json";

    private final Path directory;
    private final MetadataCodec codec = new MetadataCodec();

    /**
     * Where a directory that has given up its store finds its cluster again.
     *
     * @param members the Raft addresses of the other members
     */
    public record Rejoin(String clusterId, List<String> members) {}

    public StoreFiles(Path directory) {
        this.directory = directory;
    }

    /** Returns the identity, if this store has one. */
    public Optional<StoreIdentity> identity() {
        return required(IDENTITY, "identity", StoreIdentity.class);
    }

    public void save(StoreIdentity identity) {
        write(IDENTITY, "identity", identity);
    }

    /** Returns the boots of the store with that identity. */
    public BootHistory boots(StoreIdentity identity) {
        Optional<BootHistory> stored = Optional.empty();
        try {
            stored = read(BOOTS, "boots", BootHistory.class);
        } catch (IOException | MetadataFormatException e) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Cannot read {0}, so it is rebuilt from the identity: {1}",
                    directory.resolve(BOOTS),
                    e.getMessage());
        }
        // An earlier release counts boots in the identity only.
        return stored.filter(boots -> boots.includes(identity.boots()))
                .orElseGet(() -> BootHistory.upTo(identity.boots()));
    }

    /** Call this before the identity is saved with the new boot. */
    public void save(BootHistory boots) {
        write(BOOTS, "boots", boots);
    }

    /** Returns the cluster to rejoin, until the new store has become a member. */
    public Optional<Rejoin> rejoin() {
        return required(REJOIN, "rejoin", Rejoin.class);
    }

    public void save(Rejoin rejoin) {
        write(REJOIN, "rejoin", rejoin);
    }

    public void deleteRejoin() {
        try {
            Files.deleteIfExists(directory.resolve(REJOIN));
        } catch (IOException e) {
            throw new MetadataStartException(
                    "cannot delete " + directory.resolve(REJOIN) + ": " + e, e);
        }
    }

    private <T> Optional<T> required(String file, String name, Class<T> type) {
        try {
            return read(file, name, type);
        } catch (IOException | MetadataFormatException e) {
            throw new MetadataStartException(
                    ("cannot read %s: %s; restore the file from a backup, or empty the"
                                    + " directory and rejoin the cluster with a new store id")
                            .formatted(directory.resolve(file), e.getMessage()),
                    e);
        }
    }

    private <T> Optional<T> read(String file, String name, Class<T> type) throws IOException {
        Path path = directory.resolve(file);
        return Files.exists(path)
                ? Optional.of(codec.decode(name, type, Files.readAllBytes(path)))
                : Optional.empty();
    }

    private void write(String file, String name, Object value) {
        try {
            DurableFile.replace(directory.resolve(file), codec.encode(name, value));
        } catch (IOException e) {
            throw new MetadataStartException(
                    "cannot write " + directory.resolve(file) + ": " + e, e);
        }
    }
}
