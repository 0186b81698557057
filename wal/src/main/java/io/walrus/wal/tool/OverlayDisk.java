package io.walrus.wal.tool;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * A disk that is only read, with changes over it that stay in memory: recovery may repair what is
 * looked at. What was not changed here is seen as it is now, also while another process writes it.
 * One thread.
 */
final class OverlayDisk implements Disk {

    private final Disk below;
    private final Findings findings;
    private final Map<Path, OverlayFile.Changes> changed = new HashMap<>();
    private final Set<Path> directories = new HashSet<>();
    private final Set<Path> removed = new HashSet<>();

    /**
     * @param findings hear of files that the disk cannot read
     */
    OverlayDisk(Disk below, Findings findings) {
        this.below = below;
        this.findings = findings;
    }

    @Override
    public void createDirectories(Path dir) {
        for (Path at = dir; at != null && !exists(at); at = at.getParent()) {
            createDirectory(at);
        }
    }

    @Override
    public void createDirectory(Path dir) {
        directories.add(dir);
    }

    @Override
    public List<String> list(Path dir) throws IOException {
        var paths = new TreeSet<Path>(changed.keySet());
        paths.addAll(directories);
        paths.removeIf(path -> !dir.equals(path.getParent()));
        if (!directories.contains(dir)) {
            below.list(dir).stream().map(dir::resolve).filter(this::exists).forEach(paths::add);
        }
        return paths.stream().map(path -> path.getFileName().toString()).toList();
    }

    @Override
    public boolean exists(Path path) {
        return changed.containsKey(path)
                || directories.contains(path)
                || !removed.contains(path) && below.exists(path);
    }

    @Override
    public DiskFile create(Path file) throws IOException {
        if (exists(file)) {
            throw new FileAlreadyExistsException(file.toString());
        }
        changed.put(file, new OverlayFile.Changes(null));
        return openReadOnly(file);
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        changed.put(file, changesOf(file));
        return openReadOnly(file);
    }

    @Override
    public DiskFile openReadOnly(Path file) throws IOException {
        OverlayFile.Changes changes = changesOf(file);
        DiskFile under = changes.below == null ? null : below.openReadOnly(changes.below);
        return new OverlayFile(file, changes, under, findings);
    }

    private OverlayFile.Changes changesOf(Path file) throws IOException {
        if (!exists(file)) {
            throw new NoSuchFileException(file.toString());
        }
        OverlayFile.Changes known = changed.get(file);
        return known == null ? new OverlayFile.Changes(file) : known;
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        OverlayFile.Changes moved = changesOf(from);
        delete(from);
        changed.put(to, moved);
    }

    @Override
    public void delete(Path path) {
        changed.remove(path);
        directories.remove(path);
        removed.add(path);
    }

    /** Nothing here outlives the process. */
    @Override
    public void syncDirectory(Path dir) {}

    @Override
    public long availableBytes(Path dir) throws IOException {
        return below.availableBytes(dir);
    }

    @Override
    public OptionalLong pageCacheId(Path dir) {
        return below.pageCacheId(dir);
    }

    /** Nobody else sees the changes, so nobody has to be kept away. */
    @Override
    public Closeable lock(Path file, String holder) {
        return () -> {};
    }
}
