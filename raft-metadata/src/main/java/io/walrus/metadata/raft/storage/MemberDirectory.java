package io.walrus.metadata.raft.storage;

import io.walrus.metadata.raft.MetadataStartException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The data directory of one member: locked while it is open, and with an identity that is checked
 * before anything else starts.
 *
 * <p>Called by one thread at a time. Blocking.
 */
public final class MemberDirectory implements AutoCloseable {
    /** What to do about a Raft file that cannot be used. */
    public static final String REMEDY =
            "Move the metadata directory away, and start the node with --join to rejoin with a new"
                    + " store id. Do not restore an older copy of a Raft file while other members"
                    + " exist, because the cluster could then lose committed changes. A cluster of"
                    + " one must be restored from a backup";

    static final String LOG = "log";
    static final String VOTE = "vote";
    static final String SNAPSHOTS = "snapshots";

    private static final Set<String> WITHOUT_A_STORE =
            Set.of(
                    "lock",
                    "lost+found",
                    ".DS_Store",
                    "Thumbs.db",
                    "desktop.ini",
                    StoreFiles.IDENTITY + ".new",
                    StoreFiles.REJOIN,
                    DirectoryReplacement.SET_ASIDE,
                    DirectoryReplacement.SCRATCH);

    /**
     * The byte that is locked. It is far beyond the owner's name, because other processes cannot
     * read locked bytes on Windows. It overlaps the lock of earlier releases, which covers every
     * byte.
     */
    private static final long LOCKED_POSITION = 1L << 30;

    /**
     * The directories that this process has locked. Their lock files must not be opened again,
     * because on Unix closing any handle of a file releases the locks that the process has on it.
     */
    private static final Set<Path> LOCKED = ConcurrentHashMap.newKeySet();

    private final Path directory;
    private final Path realPath;
    private final FileChannel lockChannel;
    private final StoreFiles files;

    private MemberDirectory(Path directory, Path realPath, FileChannel lockChannel) {
        this.realPath = realPath;
        this.directory = directory;
        this.lockChannel = lockChannel;
        this.files = new StoreFiles(directory);
    }

    /**
     * Creates the directory if it is missing, and takes its lock; the one handle stays open for the
     * whole life. Completes a replacement that was committed earlier.
     */
    public static MemberDirectory open(Path directory) {
        MemberDirectory locked = lock(directory);
        try {
            locked.completeReplacement();
            locked.syncNameIfNew();
            return locked;
        } catch (RuntimeException e) {
            locked.close();
            throw e;
        }
    }

    /** Otherwise a power cut could take the directory, with every vote and entry in it. */
    private void syncNameIfNew() {
        Path parent = realPath.getParent();
        if (parent == null || Files.exists(directory.resolve(StoreFiles.IDENTITY))) {
            return;
        }
        try {
            DurableFile.forceDirectory(parent);
        } catch (AccessDeniedException notOurs) {
            // Then this process did not create the directory.
        } catch (IOException e) {
            throw cannotOpen(directory, e);
        }
    }

    private static MemberDirectory lock(Path directory) {
        Path realPath;
        try {
            realPath = Files.createDirectories(directory).toRealPath();
        } catch (IOException e) {
            throw cannotOpen(directory, e);
        }
        if (!LOCKED.add(realPath)) {
            throw heldByThisProcess(directory);
        }
        try {
            return new MemberDirectory(directory, realPath, openLocked(directory));
        } catch (RuntimeException | Error e) {
            LOCKED.remove(realPath);
            throw e;
        }
    }

    private static FileChannel openLocked(Path directory) {
        FileChannel channel = null;
        try {
            channel =
                    FileChannel.open(
                            directory.resolve("lock"),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.READ,
                            StandardOpenOption.WRITE);
            FileLock lock = channel.tryLock(LOCKED_POSITION, 1, false);
            if (lock == null) {
                throw heldBySomebody(directory, channel);
            }
            channel.truncate(0);
            String owner = "process " + ProcessHandle.current().pid();
            channel.write(ByteBuffer.wrap(owner.getBytes(StandardCharsets.UTF_8)));
            return channel;
        } catch (OverlappingFileLockException e) {
            closeQuietly(channel);
            throw heldByThisProcess(directory);
        } catch (IOException e) {
            closeQuietly(channel);
            throw cannotOpen(directory, e);
        }
    }

    private static MetadataStartException heldByThisProcess(Path directory) {
        return new MetadataStartException(
                directory + " is in use by another member in this process; use another directory");
    }

    private static MetadataStartException cannotOpen(Path directory, IOException e) {
        return new MetadataStartException(
                "cannot open the metadata directory " + directory + ": " + e, e);
    }

    /**
     * Returns the identifying files of a directory that is not open, after completing a replacement
     * that was committed earlier. Otherwise it changes nothing.
     */
    public static StoreFiles filesOf(Path directory) {
        if (new DirectoryReplacement(directory).isPending()) {
            open(directory).close();
        }
        return new StoreFiles(directory);
    }

    public StoreFiles files() {
        return files;
    }

    /** The identity on disk, if this store has one. */
    public Optional<StoreIdentity> identity() {
        return files.identity();
    }

    /** Durable when it returns. */
    public void save(StoreIdentity identity) {
        files.save(identity);
    }

    /** Writes the files of a metadata directory. */
    public interface Content {
        void writeTo(Path emptyDirectory) throws IOException;
    }

    /**
     * Has the content replaced when the directory is opened next; durable when it returns.
     *
     * @return where the present content will be kept
     */
    public Path replaceLater(Content content) {
        try {
            return new DirectoryReplacement(directory).commit(content);
        } catch (IOException | UncheckedIOException e) {
            throw cannotReplace(e);
        }
    }

    /** Carries out what {@link #replaceLater} has prepared. No member may run on the directory. */
    public void completeReplacement() {
        try {
            new DirectoryReplacement(directory).complete();
        } catch (IOException | UncheckedIOException e) {
            throw cannotReplace(e);
        }
    }

    private MetadataStartException cannotReplace(Exception e) {
        return new MetadataStartException(
                "cannot replace the metadata in %s: %s; check the disk and its free space, and try again"
                        .formatted(directory, e),
                e);
    }

    /** Whether the directory holds nothing of a store. */
    public boolean isEmpty() {
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.allMatch(path -> WITHOUT_A_STORE.contains(path.getFileName().toString()));
        } catch (IOException e) {
            throw new MetadataStartException("cannot list " + directory + ": " + e, e);
        }
    }

    /** Whether the vote and a log are there, as they are in every member's directory. */
    public boolean hasMemberFiles() {
        try (Stream<Path> logs = Files.exists(log()) ? Files.list(log()) : Stream.<Path>empty()) {
            return Files.exists(vote()) && logs.findAny().isPresent();
        } catch (IOException e) {
            throw new MetadataStartException("cannot list " + log() + ": " + e, e);
        }
    }

    /**
     * Removes everything but the lock and what was set aside. Only for a store that has made no
     * promises: on the way there it is marked as one, so that a crash leaves nothing that a later
     * start stumbles over.
     */
    public void clear() {
        identity().ifPresent(known -> save(known.at(StoreIdentity.Stage.FOUNDING)));
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path file : paths.sorted(Comparator.reverseOrder()).toList()) {
                if (!isKeptToTheEnd(file)) {
                    Files.delete(file);
                }
            }
            Files.deleteIfExists(identityFile());
            DurableFile.forceDirectory(directory);
        } catch (IOException | UncheckedIOException e) {
            throw new MetadataStartException("cannot empty " + directory + ": " + e, e);
        }
    }

    private boolean isKeptToTheEnd(Path file) {
        return file.equals(directory)
                || file.equals(directory.resolve("lock"))
                || file.startsWith(directory.resolve(DirectoryReplacement.SET_ASIDE))
                || file.equals(identityFile());
    }

    public Path log() {
        return directory.resolve(LOG);
    }

    public Path vote() {
        return directory.resolve(VOTE);
    }

    public Path snapshots() {
        return directory.resolve(SNAPSHOTS);
    }

    /** What was heard of the other members: a hint, which may be missing. */
    public Path members() {
        return directory.resolve("members.json");
    }

    public Path path() {
        return directory;
    }

    @Override
    public void close() {
        if (lockChannel.isOpen()) {
            closeQuietly(lockChannel);
            LOCKED.remove(realPath);
        }
    }

    private Path identityFile() {
        return directory.resolve(StoreFiles.IDENTITY);
    }

    private static MetadataStartException heldBySomebody(Path directory, FileChannel channel)
            throws IOException {
        ByteBuffer owner = ByteBuffer.allocate(64);
        channel.read(owner, 0);
        String name = new String(owner.array(), 0, owner.position(), StandardCharsets.UTF_8);
        channel.close();
        return new MetadataStartException(
                directory + " is in use by " + name + "; stop it or use another directory");
    }

    private static void closeQuietly(FileChannel channel) {
        if (channel != null) {
            try {
                channel.close();
            } catch (IOException e) {
                System.getLogger(MemberDirectory.class.getName())
                        .log(System.Logger.Level.WARNING, "Cannot close a lock file", e);
            }
        }
    }
}
