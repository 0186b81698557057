package io.walrus.wal.disk;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** The machine's own file system, on any {@link Platform}. */
public final class RealDisk implements Disk {

    private static final Set<PosixFilePermission> OWNER_ONLY =
            PosixFilePermissions.fromString("rw-------");
    private static final int HOLDER_BYTES_MAX = 256;

    /**
     * The byte that is locked. It is far beyond the holder's line, because other processes cannot
     * read locked bytes on Windows. It overlaps the lock of earlier releases, which covers every
     * byte.
     */
    private static final long LOCKED_POSITION = 1L << 30;

    /** The target of all trial reads. Nothing looks at its contents. */
    private static final ByteBuffer TRIAL_BLOCK =
            ByteBuffer.allocateDirect(2 * BLOCK_BYTES).alignedSlice(BLOCK_BYTES);

    /**
     * The holders of the lock files of this process. Such a file must not be opened again, because
     * on Unix closing any handle of a file releases the locks that the process has on it.
     */
    private static final Map<Path, String> LOCK_HOLDERS = new ConcurrentHashMap<>();

    private final Platform platform;

    public RealDisk() {
        this(Platform.CURRENT);
    }

    RealDisk(Platform platform) {
        this.platform = platform;
    }

    @Override
    public void createDirectories(Path dir) throws IOException {
        Deque<Path> missing = new ArrayDeque<>();
        for (Path at = dir.toAbsolutePath(); at != null && !Files.exists(at); at = at.getParent()) {
            missing.push(at);
        }
        if (missing.isEmpty() && !Files.isDirectory(dir)) {
            throw new FileAlreadyExistsException(dir.toString(), null, "not a directory");
        }
        for (Path made : missing) {
            // Unlike createDirectory, this succeeds if another process has just created it.
            Files.createDirectories(made);
            syncDirectory(made.getParent());
        }
    }

    @Override
    public void createDirectory(Path dir) throws IOException {
        Files.createDirectory(dir);
    }

    @Override
    public List<String> list(Path dir) throws IOException {
        return allNames(dir).stream().filter(name -> !platform.isDesktopFile(name)).toList();
    }

    private static List<String> allNames(Path dir) throws IOException {
        try (Stream<Path> entries = Files.list(dir)) {
            return entries.map(path -> path.getFileName().toString()).sorted().toList();
        }
    }

    @Override
    public boolean exists(Path path) {
        return Files.exists(path);
    }

    @Override
    public DiskFile create(Path file) throws IOException {
        Set<OpenOption> how =
                Set.of(
                        StandardOpenOption.CREATE_NEW,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE);
        return platform.hasPosixPermissions()
                ? RealDiskFile.open(
                        platform, file, how, PosixFilePermissions.asFileAttribute(OWNER_ONLY))
                : RealDiskFile.open(platform, file, how);
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        return RealDiskFile.open(
                platform, file, Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    @Override
    public DiskFile openReadOnly(Path file) throws IOException {
        return RealDiskFile.open(platform, file, Set.of(StandardOpenOption.READ));
    }

    /**
     * Some file systems accept the option and refuse the transfer, so one block is read as a trial.
     */
    @Override
    public Optional<DiskFile> openDirect(Path file) {
        if (!platform.hasDirectIo()) {
            return Optional.empty();
        }
        try {
            Set<OpenOption> how =
                    Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, directOption());
            try (DiskFile trial = RealDiskFile.open(platform, file, how)) {
                trial.read(0, TRIAL_BLOCK.duplicate());
            }
            return Optional.of(RealDiskFile.open(platform, file, how));
        } catch (IOException
                | ReflectiveOperationException
                | UnsupportedOperationException notHere) {
            return Optional.empty();
        }
    }

    /** It is in the module {@code jdk.unsupported}, which a small runtime may lack. */
    private static OpenOption directOption() throws ReflectiveOperationException {
        return (OpenOption)
                Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        try {
            Files.move(
                    from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (AtomicMoveNotSupportedException strange) {
            throw new IOException(
                    "the file system does not support an atomic rename to " + to, strange);
        }
    }

    @Override
    public void delete(Path path) throws IOException {
        try {
            Files.delete(path);
        } catch (DirectoryNotEmptyException notEmpty) {
            if (!list(path).isEmpty()) {
                throw notEmpty;
            }
            for (String desktopFile : allNames(path)) {
                if (platform.isDesktopFile(desktopFile)) {
                    Files.delete(path.resolve(desktopFile));
                }
            }
            Files.delete(path);
        }
    }

    @Override
    public void syncDirectory(Path dir) throws IOException {
        if (!platform.syncsDirectories()) {
            return;
        }
        try (var directory = RealDiskFile.open(platform, dir, Set.of(StandardOpenOption.READ))) {
            directory.forceWithMetadata();
        }
    }

    /**
     * {@link Files#getFileStore} would parse the mount table on every call, and fail where that
     * lacks the directory, as in a chroot.
     */
    @Override
    public long availableBytes(Path dir) throws IOException {
        if (!dir.getFileSystem().equals(FileSystems.getDefault())) {
            return Files.getFileStore(dir).getUsableSpace();
        }
        File file = dir.toFile();
        long usable = file.getUsableSpace();
        if (usable > 0 || file.getTotalSpace() > 0) {
            return usable;
        }
        // Zero also stands for an error, which this call throws.
        Files.readAttributes(dir, BasicFileAttributes.class);
        return Long.MAX_VALUE;
    }

    @Override
    public Closeable lock(Path file, String holder) throws IOException {
        Path realPath = file.toAbsolutePath().getParent().toRealPath().resolve(file.getFileName());
        String other = LOCK_HOLDERS.putIfAbsent(realPath, holder);
        if (other != null) {
            throw new HeldElsewhereException(other);
        }
        try {
            DiskFile handle = openLocked(file, holder);
            var isHeld = new AtomicBoolean(true);
            return () -> {
                if (isHeld.getAndSet(false)) {
                    Closeables.all(List.<Closeable>of(handle, () -> LOCK_HOLDERS.remove(realPath)));
                }
            };
        } catch (IOException | RuntimeException | Error failed) {
            LOCK_HOLDERS.remove(realPath);
            throw failed;
        }
    }

    private DiskFile openLocked(Path file, String holder) throws IOException {
        RealDiskFile handle =
                RealDiskFile.open(
                        platform,
                        file,
                        Set.of(
                                StandardOpenOption.CREATE,
                                StandardOpenOption.READ,
                                StandardOpenOption.WRITE));
        try {
            if (!handle.tryLock(LOCKED_POSITION)) {
                throw new HeldElsewhereException(readHolder(handle));
            }
            if (platform.hasPosixPermissions()) {
                Files.setPosixFilePermissions(file, OWNER_ONLY);
            }
            byte[] line = holder.getBytes(StandardCharsets.UTF_8);
            handle.truncate(0);
            handle.write(0, ByteBuffer.wrap(line, 0, Math.min(line.length, HOLDER_BYTES_MAX)));
            return handle;
        } catch (IOException failed) {
            handle.close();
            throw failed;
        }
    }

    private static String readHolder(DiskFile handle) throws IOException {
        var bytes = ByteBuffer.allocate(HOLDER_BYTES_MAX);
        int read = handle.read(0, bytes);
        return read <= 0
                ? "an unknown process"
                : new String(bytes.array(), 0, read, StandardCharsets.UTF_8);
    }

    @Override
    public OptionalLong pageCacheId(Path dir) {
        return platform == Platform.LINUX ? PageCache.idOf(dir) : OptionalLong.empty();
    }

    @Override
    public boolean mayIgnoreCase() {
        return platform.mayIgnoreCase();
    }

    @Override
    public boolean allowsName(String name) {
        return platform.allowsName(name);
    }

    @Override
    public Mappings mappings() {
        return platform.mapsStreamFiles() ? ProcessMappings.ALL : Mappings.NONE;
    }
}
